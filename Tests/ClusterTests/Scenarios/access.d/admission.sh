# shellcheck shell=bash
# Admission with real clients and containers. The rules themselves are tested in AdmissionTests.
use_newest_client
team=$(ctl token create -q --role deployer --stack team admission-deployer)
label=com.docker.stack.namespace=team
idle=(--detach --no-resolve-image --stop-signal SIGKILL --constraint node.hostname==node1)
ctl network create -d overlay admission-proxy >/dev/null
# write_stack LINE...: a stack file whose service `web` has these further lines.
write_stack() {
  cat <<'YAML'
version: "3.8"
networks: {default: {}, admission-proxy: {external: true}}
volumes: {data: {}, root: {driver_opts: {type: none, o: bind, device: /}}}
services:
  web:
    image: busybox:latest
    command: [sleep, "1000"]
    stop_signal: SIGKILL
    deploy: {placement: {constraints: [node.hostname == node1]}, resources: {limits: {memory: 32M}}}
YAML
  printf '    %s\n' "$@"
} >"$CLUSTER_DIR/admission.yml"
deploy=(stack deploy --detach --resolve-image never -c "$CLUSTER_DIR/admission.yml" team)

# A limited token is held to baseline without any policy, and a refused deployment changes nothing.
write_stack 'volumes: ["root:/host", "/etc:/etc/host"]' 'cap_add: [SYS_ADMIN]'
for rule in volume-options host-path capabilities; do refused "\[$rule\]" as "$team" ctl "${deploy[@]}"; done
is_audited() { ctl audit --stack team --result refused --no-trunc | finds -F 'service team_web violates capabilities'; }
eventually 10 "the refused deployment in the audit log" is_audited
is "networks after a refused deployment" "" "$(docker network ls -q --filter label=$label)"
refused '\[host-path\]' as "$team" docker "${deploy[@]}"
refused '\[host-network\]' as "$team" cluster docker 2 service create "${idle[@]}" --label $label --name team_host \
  --network host busybox
refused '\[label\]' as "$team" ctl service create "${idle[@]}" --label com.docker.stack.namespace=other \
  --name other_web busybox

# A hidden object and an absent one get the same words, with the remedy.
write_stack 'networks: [admission-proxy]'
refused 'limited to stack team.*--share network:admission-proxy team' as "$team" ctl "${deploy[@]}"
answers() {
  local flag
  for flag in --secret --config --network; do
    as "$team" ctl service create "${idle[@]}" --label $label --name team_hidden $flag team_hidden busybox 2>&1 || true
  done
  api 1 /services/create -H "Authorization: Bearer $team" --json '{"Name": "team_hidden",
    "Labels": {"com.docker.stack.namespace": "team"},
    "TaskTemplate": {"ContainerSpec": {"Image": "busybox"}, "Networks": [{"Target": "team_hidden"}]}}'
}
absent=$(answers)
is "the remedies" 4 "$(grep -c 'policy set --share [a-z]*:team_hidden team' <<<"$absent")"
for kind in secret config; do ctl $kind create team_hidden - <<<example >/dev/null; done
ctl network create -d overlay team_hidden >/dev/null
is "the words for hidden objects" "$absent" "$(answers)"
for kind in secret config network; do ctl $kind rm team_hidden >/dev/null; done

# A shared network, a quota, and the level restricted.
cluster ctl 2 policy set --level restricted --memory 80M --share network:admission-proxy team >/dev/null
refused 'unknown level "basline"' ctl policy set --level basline team
write_stack 'volumes: ["data:/data"]' 'networks: [default, admission-proxy]' 'user: "1000"' 'cap_drop: [ALL]'
as "$team" ctl "${deploy[@]}" >/dev/null
eventually 60 "the admitted service runs" runs team_web 1
docker exec "$(docker ps -q -f name=team_web)" cat /proc/1/status | finds -E '^NoNewPrivs:\s+1' ||
  fail "a restricted task can gain privileges"
refused '96MiB, above the quota of 80MiB' as "$team" docker service scale --detach team_web=3
is "the policy's row" "restricted enforce 32MiB / 80MiB 0" \
  "$(ctl policy ls --format '{{.Name}} {{.Level}} {{.Mode}} {{.Memory}} {{.Violations}}' | sed -n 's/^team //p')"

# The node refuses an existing volume that is a bind, until an admin shares it.
ctl policy set --level baseline team >/dev/null
mkdir "$CLUSTER_DIR/admission-files"
docker volume create -o type=none -o o=bind -o "device=$CLUSTER_DIR/admission-files" team_files >/dev/null
as "$team" docker service create "${idle[@]}" --label $label --name team_files --limit-memory 16M \
  --mount source=team_files,target=/files busybox sleep 1000 >/dev/null
is_rejected() { docker service ps --no-trunc team_files | finds 'was created with mount options'; }
eventually 30 "the node refuses the existing bind" is_rejected
ctl policy set --share volume:team_files team >/dev/null
as "$team" docker service update --detach --force --update-monitor 100ms team_files >/dev/null
# The leader's last write to the service must not come between a later update's read and its write.
is_updated() { [ "$(docker service inspect --format '{{.UpdateStatus.State}}' team_files)" = completed ]; }
eventually 60 "the shared volume is mounted" is_updated
is "tasks with the shared volume" 1 "$(running team_files)"

# A new level reports the running services, and in the mode warn both clients print what they violate.
ctl policy set --level restricted --mode warn team 2>&1 | finds -F 'service team_files [root-user]' ||
  fail "policy set did not report the running service"
for client in ctl docker; do
  as "$team" $client service update --detach --label-add "client=$client" team_files 2>&1 |
    finds -F 'admission warning: service team_files [root-user]' || fail "$client printed no warning"
done

as "$team" ctl stack rm team >/dev/null
ctl policy rm team >/dev/null
ctl token rm admission-deployer >/dev/null
