# A cloned machine does not take the place of its original.
# shellcheck shell=bash
has_state() { [ "$(cluster ctl "$1" info --format '{{.Swarm.LocalNodeState}}')" = "$2" ]; }
has_task() { [ -n "$(cluster ctl "$1" ps --quiet --filter name=database)" ]; }
is_at() { [ "$(ctl node inspect --format '{{.Status.State}} {{.Status.Addr}}' "$id")" = "ready 198.18.0.1$1" ]; }
clone() { mkdir "$CLUSTER_DIR/n$2"; cp -a "$CLUSTER_DIR/n$1/data" "$CLUSTER_DIR/n$2"; }
id=$(cluster ctl 2 info --format '{{.Swarm.NodeID}}')
create database --constraint "node.id==$id" --mount src=clones,dst=/data busybox:latest sleep 999
eventually 30 "the task" has_task 2

echo "== a clone is refused, also after its restart while the original is away"
cluster kill 2
clone 2 3
clone 2 4
cluster start 2
eventually 60 "the task after the reboot" has_task 2
cluster start 3
says '198.18.0.12 was running as the same node.*swarm leave --force' cluster ctl 3 doctor
cluster stop 2 TERM
restart 3
has_state 3 error || fail "the clone took the node over"
! has_task 3 || fail "the clone started the task"
cluster start 2

echo "== a clone that could not see the original gives up when it does"
cluster cut 4
cluster start 4
cluster heal 4
eventually 60 "the clone gives up" has_state 4 error
eventually 60 "the original has the node" is_at 2
eventually 60 "the original runs the task" has_task 2
cluster ctl 4 swarm leave --force >/dev/null
cluster kill 4
is_at 2 || fail "the clone's departure took the original along"

echo "== an old copy that boots just before the original gives up"
cluster kill 2
rm "$CLUSTER_DIR/n3/data/swarm/duplicate"
restart 3
cluster start 2
eventually 30 "the old copy gives up" has_state 3 error
eventually 60 "the original has the node" is_at 2

echo "== a clone can replace the original"
cluster kill 2
rm "$CLUSTER_DIR/n3/data/swarm/duplicate"
restart 3
eventually 60 "the task on the replacement" has_task 3
ctl service rm database >/dev/null

echo "== a cloned manager is refused"
cluster stop 1 TERM
clone 1 5
cluster start 1
cluster start 5
refused 'one is a clone of the other' cluster ctl 5 node ls
cluster kill 5

echo "== a name means the node that has not left"
eventually 60 "the worker" is_at 3
refused 'volume clones' cluster ctl 3 swarm leave
cluster ctl 3 swarm leave --force >/dev/null
join 3
eventually 30 "an update by name" ctl node update --label-add disk=ssd node3
is "the node of that name" "$(cluster ctl 3 info --format '{{.Swarm.NodeID}}')" "$(ctl node inspect --format '{{.ID}}' node3)"
says 'worker, (ready|unknown)' ctl explain node3
refused ambiguous ctl node rm --force node3
