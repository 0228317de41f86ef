# shellcheck shell=bash disable=SC2154
# Two drains leave a quorum, and tasks that nothing has replaced run through an outage of their node.
create quorum --replicas 3 --replicas-max-per-node 1 --disruption-max 1 --stop-signal KILL busybox:latest sleep 999
eventually 30 "three replicas" runs quorum 3
runs_on() { [ "$(ctl service ps --filter desired-state=running --format '{{.Node}} {{.CurrentState}}' quorum |
  sed -n 's/^node\(.\) Running.*/\1/p' | sort | xargs)" = "$*" ]; }
availability drain node2
eventually 30 "the first drain" runs_on 1 3
ctl node update --availability drain node3 2>&1 | finds disruption.max=1 || fail "the second drain does not warn"
is_held() { (ctl explain --type node node3 || true) | finds 'is to stop for a drain.*disruption.max=1'; }
eventually 10 "the wait" is_held
runs_on 1 3 || fail "the second drain has stopped its task"
availability active node2
eventually 30 "the second drain" runs_on 1 2
availability active node3
eventually 30 "three replicas" runs_on 1 2 3

before=$(task quorum '"\(.ID) \(.Status.ContainerStatus.PID)"' | sort)
cluster cut 3 >/dev/null
eventually 90 "the loss of node3" runs_on 1 2
cluster heal 3 >/dev/null
eventually 90 "the return of node3" runs_on 1 2 3
is "the tasks" "$before" "$(task quorum '"\(.ID) \(.Status.ContainerStatus.PID)"' | sort)"
await_healthy
ctl service rm quorum >/dev/null
