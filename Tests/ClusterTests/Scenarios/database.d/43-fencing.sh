# shellcheck shell=bash disable=SC2154
# A node is cut off while its daemon is down. Its fenced task is killed, and comes back elsewhere from its backup.
add_target local "$repository"
keeper fenced fenced --constraint node.hostname!=node1 --fence-after 15s --volume-on-loss restore \
  --volume-max-age 1h --backup-target local --backup-schedule @yearly
node=$(await_home fenced)
other=$((5 - node))
pid=$(task fenced .Status.ContainerStatus.PID)
guard() { pgrep -fx "swarm-fence $container"; }
container=$(task fenced .Status.ContainerStatus.ContainerID)
kill -KILL "$(guard)"
succeeds volume backup fenced
echo "written after the backup" >"$(data fenced)/late"
eventually 10 "another guard" guard

cluster stop "$node" >/dev/null
cluster cut "$node" >/dev/null
[ -e "/proc/$pid" ] || fail "the task ended before its lease"
has_successor() { [ -e "$(data fenced $other)/starts" ]; }
eventually 60 "the restore" has_successor
[ ! -e "/proc/$pid" ] || fail "the fenced task still runs"
await_starts fenced "$node $other"
ctl events --since 5m --until 0s | finds 'volume restore fenced .*backup.age=.*state=completed' ||
  fail "no event has the backup's age"

cluster heal "$node" >/dev/null
cluster start "$node" >/dev/null
await_healthy
eventually 30 "the returning data to be set aside" test ! -e "$(data fenced "$node")/late"
find "$CLUSTER_DIR/n$node/data" -name late | finds . || fail "the returning node's data is gone"
[ ! -e "$(data fenced)/late" ] || fail "the returning node's data was merged"
ctl service rm fenced >/dev/null
remove_volume fenced
