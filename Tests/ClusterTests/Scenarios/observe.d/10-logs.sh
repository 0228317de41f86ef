# The daemons' logs show task failures, updates, leader changes and nodes, as logfmt and as JSON.
# logged NODE PATTERN: a line of the node's log matches the extended regular expression.
logged() { cluster logs "$1" | finds -E -e "$2"; }
expect_line() { eventually 60 "a line '$2' in the log of node $1" logged "$1" "$2"; }
once=(--restart-condition none --constraint node.hostname==node4)

expect_line 1 'event=node.joined .*node.name=node4 node.role=worker'
expect_line 1 'msg=listening address=unix:///'
create log-exit "${once[@]}" busybox:latest sh -c 'exit 7'
create log-oom "${once[@]}" --limit-memory 16m busybox:latest dd if=/dev/zero of=/dev/null bs=512M count=1
create log-sick "${once[@]}" --env PASSWORD=hunter22 --health-interval 200ms --health-retries 1 \
  --health-cmd "printf '\"a\"\\nlevel=x \\033[2J \\377 '; echo \$PASSWORD; false" busybox:latest sleep 600
create log-pending --replicas 30 --constraint node.hostname==nowhere busybox:latest sleep 600
create log-update --update-failure-action rollback --update-monitor 60s --rollback-monitor 1ms busybox:latest sleep 600
eventually 60 "the first version" runs log-update 1
ctl service update --detach --no-resolve-image --entrypoint /missing log-update >/dev/null
for node in 1 2 3; do
  expect_line $node 'level=warning msg="task failed" .*exit_code=7 .*node.name=node4 service.name=log-exit '
done
expect_line 1 'event=task.oom .*service.name=log-oom '
expect_line 4 'container.name=log-oom.* event=container.oom'
expect_line 1 'event=task.unhealthy .*service.name=log-sick '
cluster logs 1 | finds -F '\"a\" level=x \u001b[2J � [hidden]' || fail "the health output: $(cluster logs 1 | grep log-sick)"
expect_line 4 'container.name=log-sick.* event=container.unhealthy'
expect_line 1 'error="no suitable node.* event=task.pending service.name=log-pending '
for event in update.started rollback.started rollback.completed; do
  expect_line 1 "event=$event .*service.name=log-update "
done
ctl service rm log-exit log-oom log-sick log-pending log-update >/dev/null

# The leader's restart causes an election. Its exit writes the counts, and its start does not repeat old events.
old=$(leader)
other=$((old % 3 + 1))
elections() { cluster logs "$other" | grep -c event=leader.elected; }
before=$(elections)
has_new_leader() { [ "$(elections)" -gt "$before" ]; }
restart "$old" --log-format json
eventually 60 "a line about the new leader" has_new_leader
expect_line "$old" 'count=[0-9]+ event=log.suppressed service.name=log-pending suppressed.event=task.pending'
expect_line "$old" '"event":"leader.elected"'
json=$(cluster logs "$old" | grep '^{')
is "JSON lines without a time, a level or a message" 0 "$(jq -s 'map(select(.time and .level and .msg | not)) | length' <<<"$json")"
is "repeated events" 0 "$(jq -s 'map(select(.["service.name"] == "log-exit")) | length' <<<"$json")"
restart "$old"
await_healthy
