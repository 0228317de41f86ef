# A node runs out of memory and processes, and its database survives.
# shellcheck shell=bash disable=SC2016
# holds MEBIBYTES: a command that keeps that much memory.
holds() { echo "dd if=/dev/zero bs=$1M count=1 2>/dev/null | sleep 999"; }
has_data() { ctl service exec database pidof dd >/dev/null; }
daemon=$(<"$CLUSTER_DIR/n1/swarmd.pid")
on_small database busybox:latest sh -c "$(holds 120)"
eventually 30 "the database" has_data

echo "== a build gets what the node can spare"
says '^1000$' build_step 'cat /proc/self/oom_score_adj'
refused 'out of memory at its limit of [0-9]+ MiB, which is what the node can spare' \
  build_step 'dd if=/dev/zero of=/dev/null bs=700M count=1; true'
refused 'its limit of 32 MiB\.' build_step --memory 32m 'dd if=/dev/zero of=/dev/null bs=64M count=1'

echo "== a larger command of the host goes before the tasks"
is "the command's status" 137 "$(cluster run 1 dd if=/dev/zero of=/dev/null bs=900M count=1 || echo $?)"
has_data || fail "the database was killed in place of the command"

echo "== many small workers go before one larger process"
own_score='sleep 999 & echo 10 >/proc/$!/oom_score_adj; echo $! >/child'
on_small pool busybox:latest sh -c "$own_score; for n in \$(seq 45); do $(holds 15) & usleep 200000; done; touch /done; wait"
eventually 60 "the workers have started" ctl service exec pool test -e /done
[ "$(ctl service exec pool pidof dd | wc -w)" -lt 45 ] || fail "the memory did not run out"
keeps_order() {
  ctl service exec pool sh -c 'read -r a </proc/1/oom_score_adj; b=$(cat /proc/$(cat /child)/oom_score_adj); [ $a -gt 0 -a $b = $((a + 10)) ]'
}
eventually 30 "the program's own score stays above its raised one" keeps_order
eventually 30 "memory pressure" has_pressure memory
says 'memory pressure: .*The largest now: pool' ctl doctor
ctl service rm pool >/dev/null

echo "== explain tells the node's shortage from a task's limit"
on_small limited --limit-memory 32M busybox:latest dd if=/dev/zero of=/dev/null bs=64M count=1
eventually 30 "a kill at the limit" has_reasons limited out-of-memory
on_small greedy --limit-memory 2G busybox:latest dd if=/dev/zero of=/dev/null bs=900M count=1
eventually 30 "a kill below the limit" has_reasons greedy node-out-of-memory
says 'killed because the node ran out of memory' ctl explain greedy
says 'not reached its own limit' ctl explain greedy
has_data || fail "the database was killed"
kill -0 "$daemon" || fail "the daemon was killed"

echo "== processes have a default limit"
limit='cat /sys/fs/cgroup/pids.max /sys/fs/cgroup/pids/pids.max 2>/dev/null || true'
standard=$(($(sort -n /proc/sys/kernel/{pid_max,threads-max} | head -1) / 3))
[ "$(ctl service exec database sh -c "$limit")" -le $standard ] || fail "a task has no limit"
is "a container that asks for none" max "$(ctl run --rm --pids-limit -1 busybox:latest sh -c "$limit")"
ctl service rm database limited greedy >/dev/null
