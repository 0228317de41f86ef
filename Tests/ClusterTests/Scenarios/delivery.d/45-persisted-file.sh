# persist.file: what a task writes as it stops reaches its replacement on another node, and the limits hold.
# shellcheck shell=bash
# Each task prints the file that it finds, and adds its node's name to it on SIGTERM.
# shellcheck disable=SC2016
script='f=/tmp/state/file; echo found $(cat $f) $(stat -c "%a %u" $f)
  trap "mkdir -p /tmp/state; echo $NODE >>$f; chmod 640 $f; exit" TERM; echo waiting; sleep 600 & wait'
on_node() { cluster ctl "$1" exec --user 0 "$(cluster ctl "$1" ps -q -f name=keeper)" "${@:2}"; }
logged() { ctl service logs --raw "$(ctl service ps -q --filter desired-state=running keeper)" 2>&1 | finds -x "$1"; }
has_failed() { ctl service ps --no-trunc --format '{{.Error}}' keeper | finds "$1"; }
node_logged() { cluster logs "$1" | finds "$2"; }
# Earlier parts may have persisted files too.
started=$(date +%s)
audited() { ctl audit --since "$started" | finds "persisted-file.$1"; }
move() {
  ctl service update --detach --no-resolve-image --constraint-rm "node.hostname==node$1" \
    --constraint-add "node.hostname==node$2" "${@:3}" keeper >/dev/null
}

create keeper --persist-file /tmp/state/file --user 1000 --env 'NODE={{.Node.Hostname}}' --stop-grace-period 10s \
  --constraint node.hostname==node1 busybox:latest sh -c "$script"
eventually 30 "the first task" logged waiting
refused "only one writer" ctl service scale --detach keeper=2

# A worker has no store, and calls a manager.
ctl node demote node3 >/dev/null
is_worker() { [ "$(cluster ctl 3 info --format '{{.Swarm.ControlAvailable}}')" = false ]; }
eventually 60 "node 3 becomes a worker" is_worker
move 1 3
eventually 30 "the file on the worker" logged "found node1 640 1000"
eventually 30 "the second task" logged waiting
move 3 2
eventually 30 "the worker's file" logged "found node1 node3 640 1000"
ctl node promote node3 >/dev/null

on_node 2 dd if=/dev/zero of=/tmp/state/file bs=1k count=191 2>/dev/null
eventually 30 "a warning about the size" node_logged 2 "larger than 190 KiB"
move 2 1
eventually 30 "the last copy that fitted" logged "found node1 node3 640 1000"
move 1 2 --read-only
eventually 30 "a read-only path fails the task" has_failed "failed to restore the persisted file /tmp/state/file"

ctl service rm keeper >/dev/null
eventually 30 "the copy becomes a secret" audited remove
create keeper --persist-file /tmp/state/file --env NODE=none busybox:latest sh -c "$script"
eventually 30 "the file in the next service of that name" logged "found node1 node3 node1 640 1000"
ctl service rm keeper >/dev/null
is_secret_removed() { ctl secret rm "$(ctl secret ls -q --filter name=keeper.persisted)"; }
eventually 30 "the secret to be removed" is_secret_removed
! audited update || fail "saves fill the audit log"
