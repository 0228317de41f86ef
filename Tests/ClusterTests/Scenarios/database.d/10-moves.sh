# shellcheck shell=bash disable=SC2154
# Small volumes move, stay and are found again.
cat >"$CLUSTER_DIR/kept.yml" <<'YAML'
services:
  app:
    image: busybox:latest
    command: [sh, -c, "echo $${NODE#node} >>/data/starts; exec sleep 100000"]
    environment: {NODE: "{{.Node.Hostname}}"}
    stop_signal: SIGKILL
    volumes: ["data:/data"]
volumes: {data: {}}
YAML
deploy() { succeeds stack deploy -c "$CLUSTER_DIR/kept.yml" --resolve-image never kept; }
keeper files files
keeper first shared --constraint node.hostname!=node3
keeper sticky 'slot-{{.Task.Slot}}' --placement-sticky
deploy

echo "a move keeps what a plain copy loses"
from=$(await_home files)
to=$(next_to "$from")
fill "$(data files)"
before=$(manifest "$(data files)") outside=$(manifest "$CLUSTER_DIR/outside")
succeeds volume move --node "node$to" files
await_starts files "$from $to"
is "the moved files" "$before" "$(manifest "$(data files "$to")")"
is "the hard link" "$(stat -c %i "$(data files)"/private/*)" "$(stat -c %i "$(data files)/hard")"
(($(stat -c %b "$(data files)/holes") < 1000)) || fail "the hole was filled"
is "the directory that the links point to" "$outside" "$(manifest "$CLUSTER_DIR/outside")"
await_volume files '.Generation == 2 and .Size > 1000000 and .OldCopies[0].ExpiresAt != null'
is "the old copies" "node$from" "$(volume files '.OldCopies[].Node')"
[ ! -e "$(data files "$from")/hard" ] || fail "a container on node $from could still see the old copy"
ctl volume status | finds -E "^files .*node$to" || fail "the list of volumes: $(ctl volume status)"
old=$(volume files '.OldCopies[0].Path')
succeeds volume discard --copy "$(volume files '.OldCopies[0].ID')" files
eventually 10 "the old copy's deletion" test ! -e "$old"
is "that directory after the old copy's deletion" "$outside" "$(manifest "$CLUSTER_DIR/outside")"
refused 'node9' ctl volume move --node node9 files
refused 'absent' ctl volume move --node node1 absent

echo "services that share a volume follow a changed constraint together"
from=$(await_home shared)
keeper second shared
await_starts shared "$from $from"
succeeds service update --detach --constraint-rm node.hostname!=node3 --constraint-add node.hostname==node3 first
await_starts shared "$from $from 3 3"

echo "a removed stack finds its data, unless the volume is removed too"
from=$(await_home kept_data)
succeeds stack rm --wait kept
await_volume kept_data '.State == "unused"'
deploy
await_starts kept_data "$from $from"
succeeds stack rm --wait kept
remove_volume kept_data
deploy
from=$(await_home kept_data)
await_starts kept_data "$from"

echo "prune keeps the volume of a service without replicas"
succeeds service scale --detach kept_app=0
has_no_container() { [ -z "$(cluster ctl "$from" ps --all --quiet --filter name=kept_app)" ]; }
eventually 30 "the container's removal" has_no_container
cluster ctl "$from" volume create stray >/dev/null
cluster ctl "$from" volume prune --all --force >/dev/null
[ ! -e "$(data stray "$from")" ] || fail "prune kept a volume that nothing names"
succeeds service scale --detach kept_app=1
await_starts kept_data "$from $from"

echo "a viewer, and an operator of one stack"
viewer=$(ctl token create -q --role viewer moves-viewer)
operator=$(ctl token create -q --role operator --stack kept moves-operator)
to=$(next_to "$from")
names() { api 1 /swarmd/volumes -H "Authorization: Bearer $1" | jq -r '[.Volumes[].Name] | join(" ")'; }
is "the viewer's volumes" "$(ctl volume status --quiet | LC_ALL=C sort | xargs)" "$(names "$viewer")"
is "the operator's volumes" kept_data "$(names "$operator")"
refused 'right|role' as "$viewer" ctl volume move --node "node$to" kept_data
refused 'right|role' as "$viewer" ctl volume start-empty kept_data
refused 'right|role' as "$operator" ctl swarm update --volume-on-loss start-empty
refused 'not found|[Nn]o such' as "$operator" ctl volume start-empty files
as "$operator" succeeds volume move --node "node$to" kept_data
await_starts kept_data "$from $from $to"
is_audited() { api 1 '/swarmd/audit?action=volume.move' | grep moves-operator | finds kept_data; }
eventually 10 "the move's audit record" is_audited
ctl token rm moves-viewer moves-operator >/dev/null
ctl service rm files first second >/dev/null
succeeds stack rm kept

echo "a sticky slot stays on a drain, and moves on request"
from=$(await_home slot-1)
to=$(next_to "$from")
availability drain "node$from"
is_waiting() { task sticky .Status.Err | finds 'no suitable node'; }
eventually 30 "the sticky slot to wait" is_waiting
is "its volume" "node$from 1 null" "$(volume slot-1 '"\(.Node) \(.Generation) \(.Operation)"')"
succeeds volume move --node "node$to" slot-1
await_starts slot-1 "$from $to"
availability active "node$from"
ctl service rm sticky >/dev/null
