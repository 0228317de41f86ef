# Containers on a node where only cgroup v2 is mounted. Controllers that v1 holds are missing there, so their limits are discarded.
if [ "${UNIFIED_VIEW:-}" != 1 ]; then
  exec env UNIFIED_VIEW=1 unshare -m bash -c 'mount --make-rprivate /; umount -R /sys/fs/cgroup
    mount -t cgroup2 cgroup2 /sys/fs/cgroup && exec bash "$0"' "$0"
fi
source "$(dirname "$0")/common.sh"
cluster up 1 >/dev/null
is "the layout" 2 "$(docker info --format '{{.CgroupVersion}}')"
docker network create -d overlay n >/dev/null
docker service create -d --name s --stop-grace-period 1s --network n --replicas 2 --restart-delay 100ms busybox:latest sleep 1000 >/dev/null 2>&1
eventually 10 "two tasks" runs s 2
container=$(docker ps -q | head -1); pid=$(docker inspect --format '{{.State.Pid}}' "$container")
grep -q "^0::/.*$container" "/proc/$pid/cgroup" || fail "the process is in no group of its container: $(cat "/proc/$pid/cgroup")"
grep -qx '0::/' <<<"$(docker exec "$container" cat /proc/self/cgroup)" || fail "the container sees more than its own group"
is "a command's exit" 3 "$(docker exec "$container" sh -c 'exit 3'; echo $?)"
grep -q sleep <<<"$(docker top "$container")" || fail "docker top lists no process"
docker stats --no-stream --format '{{.Name}} {{.PIDs}}' "$container" | finds 's\.' || fail "no statistics"
kill -9 "$pid"
eventually 10 "another task in the killed one's slot" bash -c "[ \"\$('$root/Scripts/cluster' docker 1 service ps s | grep -c 'non-zero exit (137)')\" = 1 ]"
eventually 10 "two tasks again" runs s 2
cluster stop 1; cluster start 1
eventually 10 "the tasks to be adopted" runs s 2

# has CONTROLLER: true or false. A machine that has only cgroup v2 lacks none, and then nothing may be discarded.
has() { if grep -qw "$1" /sys/fs/cgroup/cgroup.controllers; then echo true; else echo false; fi; }
# is_silent_if_enforced CONTROLLER WORDS TEXT
is_silent_if_enforced() { is "silence about $1 in '$3'" "$(has "$1")" "$(finds -F "$2" <<<"$3" && echo false || echo true)"; }
is "the limits in /info" "$(has memory) $(has cpu) $(has cpuset) $(has pids)" \
  "$(docker info --format '{{.MemoryLimit}} {{.CPUShares}} {{.CPUSet}} {{.PidsLimit}}')"
is_silent_if_enforced memory "No memory limit support" "$(ctl info 2>&1)"
said=$(ctl doctor) || fail "doctor: $said"
is_silent_if_enforced memory cgroup_enable=memory "$said"
said=$(ctl service create -d --no-resolve-image --name limited --stop-signal KILL --limit-memory 64M --reserve-memory 8M \
  --limit-cpu 0.5 --limit-pids 50 busybox:latest sleep 1000 2>&1)
eventually 10 "a task with limits" runs limited 1
for controller in memory cpu pids; do is_silent_if_enforced $controller "lacks the $controller controller" "$said"; done
is_silent_if_enforced memory "not enforced on node1" "$(ctl explain limited || true)"
said=$(docker run -d --name alone --memory 64m --memory-swap 128m --memory-reservation 8m --cpu-shares 512 \
  --cpu-quota 50000 --cpuset-cpus 0 --pids-limit 50 --blkio-weight 100 busybox:latest sleep 1000 2>&1) || fail "run: $said"
is_silent_if_enforced memory "Limitation discarded" "$said"
is_silent_if_enforced cpuset "Cpuset discarded" "$said"
is "whether inspect shows the limit" "$(has memory)" "$(docker inspect alone | jq '.[0].HostConfig.Memory > 0')"
said=$(docker update --memory 96m --memory-swap 128m --pids-limit 60 --cpu-shares 256 alone 2>&1) || fail "update: $said"
is_silent_if_enforced pids "PIDs limit discarded" "$said"
is_silent_if_enforced cpu "NanoCPUs can not be set" "$(docker run --rm --cpus 1 busybox:latest true 2>&1 || true)"
docker restart -t 0 alone >/dev/null
docker stats --no-stream --format '{{.PIDs}}' alone | finds -x 1 || fail "no statistics of a container with limits"
docker rm -f alone >/dev/null
mkdir "$CLUSTER_DIR/context"
printf 'FROM busybox:latest\nRUN true\n' >"$CLUSTER_DIR/context/Dockerfile"
said=$(ctl build --memory 64m "$CLUSTER_DIR/context" 2>&1) || fail "build: $said"
is_silent_if_enforced memory "Limitation discarded" "$said"

docker service rm s limited >/dev/null
eventually 20 "the end of the tasks" bash -c "[ -z \"\$('$root/Scripts/cluster' docker 1 ps -aq)\" ]"
is "groups of containers" "" "$(find "/sys/fs/cgroup/$CLUSTER_NAME-1/containers" -mindepth 1 -type d 2>/dev/null)"
