# shellcheck shell=bash
# The audit log with real clients. This part kills the leader's daemon, so its name sorts after the others.
since=$(date +%s.%N)
# log NODE ARGS...: this part's records, as JSON lines.
log() { cluster ctl "$1" audit --since "$since" --format json "${@:2}" 2>/dev/null; }
# has NODE FILTER: exactly one record matches the jq filter.
has() { [ "$(log "$1" | jq -s "map(select($2)) | length")" = 1 ]; }
# expect NODE FILTER: the same, once the record has arrived.
expect() { eventually 30 "one record with $2 on node $1" has "$@"; }

deployer=$(ctl token create -q --role deployer --stack audit audit-ci)
"$SWARM_BIN/swarmctl" -H "$(cluster sock 2)" audit --follow --since "$since" --format '{{.Action}} {{.Name}}' \
  >"$CLUSTER_DIR/audit.follow" 2>&1 &
follower=$!
trap 'signal_own TERM $follower' EXIT

create=(service create --detach --no-resolve-image --replicas 0 --label com.docker.stack.namespace=audit)
as "$deployer" cluster docker 2 "${create[@]}" --name audit_web -e PASSWORD=hunter2 busybox:latest sleep 1 >/dev/null
as "$deployer" cluster ctl 3 service update --detach --env-add PASSWORD=hunter2-again audit_web >/dev/null
refused host-path as "$deployer" docker "${create[@]}" --name audit_root -e PASSWORD=hunter2 \
  --mount type=bind,src=/,dst=/host busybox:latest
refused administer as "$deployer" ctl audit
is "a malformed token" 401 "$(http_status 3 hunter2 '/services/a%0Ab%1B%22' -X DELETE)"
cluster docker 4 run -d --name audit-box --network none -e PASSWORD=hunter2 busybox:latest sleep 1000 >/dev/null
cluster docker 4 exec audit-box echo hunter2 >/dev/null
cluster docker 4 cp audit-box:/etc/hostname - >/dev/null
cluster docker 4 rm -f audit-box >/dev/null
refused . cluster docker 4 pull 127.0.0.1:1/audit:1

expect 1 '.Action == "token.create" and .Name == "audit-ci" and .Detail == "role deployer, stacks audit"'
expect 1 '.Action == "service.create" and .Actor == "token:audit-ci" and .Node == "node2" and .Stack == "audit"'
expect 2 '.Action == "service.update" and .Node == "node3" and any(.Fields[]; . == "TaskTemplate.ContainerSpec.Env")'
expect 3 '.Name == "audit_root" and .Result == "refused" and .Stack == "audit" and (.Reason | test("host-path"))'
expect 2 '.Status == 401 and .Name == "a\nb\u001b\""'
for action in create exec copy-from remove; do
  expect 3 ".Action == \"container.$action\" and .Name == \"audit-box\" and .Node == \"node4\" and .Result == \"ok\""
done
expect 1 '.Action == "image.pull" and .Name == "127.0.0.1:1/audit:1" and .Result == "failed"'
is "the filters" "service.create audit_web,service.update audit_web" \
  "$(ctl audit --actor audit-ci --stack audit --result ok --format '{{.Action}} {{.Name}}' | paste -sd,)"
# The record with a newline in its name.
is "the table's rows" 2 "$(ctl audit --since "$since" --action service.remove --tail 1 | wc -l)"
refused 'use one of ok, refused' ctl audit --result denied
eventually 30 "the follower sees a worker's record" grep -qx "container.exec audit-box" "$CLUSTER_DIR/audit.follow"
if grep -r -e hunter2 -e "$deployer" "$CLUSTER_DIR"/n*/data/audit; then fail "a secret is in the audit log"; fi

leader=$(ctl node ls --format '{{.Hostname}} {{.ManagerStatus}}' | sed -n 's/^node\(.\) Leader$/\1/p')
survivor=$((leader % 3 + 1))
cluster ctl "$leader" service rm audit_web >/dev/null
cluster stop "$leader" >/dev/null
removal='.Action == "service.remove" and .Name == "audit_web"'
expect $survivor "$removal"
cluster ctl 4 volume create audit-data >/dev/null
expect $survivor '.Action == "volume.create" and .Name == "audit-data"'
cluster start "$leader" >/dev/null
same_logs() { [ "$(log "$leader" | jq -r .ID)" = "$(log $survivor | jq -r .ID)" ]; }
eventually 60 "the returned manager has the same records" same_logs
expect "$leader" "$removal"

cluster ctl 4 volume rm audit-data >/dev/null
eventually 30 "the token is removed" ctl token rm audit-ci
all_ready() { [ "$(ctl node ls --format '{{.Status}}' | grep -c Ready)" = 4 ]; }
eventually 60 "all nodes are ready" all_ready
