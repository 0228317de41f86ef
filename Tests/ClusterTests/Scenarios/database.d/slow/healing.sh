# shellcheck shell=bash disable=SC2154,SC2034
# The template `postgres-ha` rebuilds lost members, and never starts a second database.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/replicas.sh
source "$root/Tests/ClusterTests/Scenarios/lib/replicas.sh"
import_image postgres-ha 1 2 3
deploy_postgres
await_members
lost=$(home postgres_db-1)
manager=$(next_to "$lost")
start_writer "$manager"
add_worker 4
import_image postgres-ha 4
has_etcd() { [ "$(inside postgres_etcd.1 etcdctl endpoint health --cluster 2>&1 | grep -c 'is healthy')" = 3 ]; }
# says SERVICE PATTERN: one of its present tasks has logged that.
says() { task "$1" .ID | while read -r id; do cluster ctl "$manager" service logs "$id" 2>&1; done | finds "$2"; }
scale() { succeeds service scale --detach "postgres_db=$1" "postgres_etcd=$1"; }

echo "a silent node keeps its members, and a removed one loses them"
cluster kill "$lost" >/dev/null
keeps_rows
is "the node of the first volume" "$lost" "$(home postgres_db-1)"
succeeds node demote "node$lost"
succeeds node rm --force "node$lost"
await_members
eventually 60 "three members of etcd" has_etcd
is "the node of the first volume" 4 "$(home postgres_db-1)"
keeps_rows

echo "the schedules save and verify only the primary"
succeeds service update --detach --backup-schedule '@every 10s' --backup-verify '@every 10s' postgres_db
await_volume "postgres_db-$(primary postgres_db)" '.LastVerification.Check == "command"'
is "a replica's backup" null "$(volume postgres_db-1 .LastBackup)"
succeeds service update --detach --backup-schedule '' --backup-verify '' postgres_db

echo "a drain without a free node hands over"
drained=$(home "postgres_db-$(primary postgres_db)")
succeeds service update --constraint-rm "node.hostname==node$manager" --constraint-add node.hostname==node4 writer
succeeds node update --availability drain "node$drained"
has_two() { [ "$(task postgres_db .Status.State | sort | xargs)" = "pending running running" ]; }
eventually 60 "the member to wait" has_two
has_stopped() { [ -z "$(cluster ctl "$drained" ps --quiet --filter name=postgres_db)" ]; }
eventually 60 "the member to stop" has_stopped
keeps_rows
succeeds node update --availability active "node$drained"
await_members

echo "members that have all lost their data form no cluster"
scale 0
for name in postgres_{db,etcd}-{1,2,3}; do
  eventually 60 "an empty $name" cluster ctl "$manager" volume start-empty --node "node$(home "$name")" "$name"
done
scale 3
eventually 60 "etcd to wait" says postgres_etcd 'waits for the other two'
for slot in 1 2 3; do [ ! -e "$(data "postgres_etcd-$slot")/etcd" ] || fail "etcd-$slot has started"; done

echo "nor do they create a database in a new etcd"
succeeds service rm postgres_etcd
sed -i "/^  etcd:\$/{n;s/name: '{{.Service.Name}}/&-new/}" "$files/stack.yml"
BACKUP_TARGET=offsite-ha succeeds stack deploy --resolve-image never -c "$files/stack.yml" postgres
is_waiting() { cluster ctl "$manager" service logs "$(task postgres_db 'select(.Slot == 1) | .ID')" 2>&1 | finds 'waiting for leader'; }
eventually 60 "the first member to wait" is_waiting
for slot in 1 2 3; do [ ! -e "$(data "postgres_db-$slot")/postgres/PG_VERSION" ] || fail "db-$slot has a database"; done

echo "the data that was set aside comes back"
succeeds service scale --detach postgres_db=0
for name in postgres_db-{1,2,3}; do
  copy=$(volume "$name" ".OldCopies[] | select(.Node == \"node$(home "$name")\") | .ID")
  succeeds volume restore --force --copy "$copy" "$name"
done
succeeds service scale --detach postgres_db=3
await_members
keeps_rows
replace_cluster
