# Where tasks go when there are several nodes: a platform that no node has, nodes that come late or are drained.
source "$(dirname "$0")/common.sh"
cluster up 3 --managers 1 >/dev/null
where() { docker service ps --filter desired-state=running --format '{{.Node}}' "$1" | sort | uniq -c | awk '{ print $2 "=" $1 }' | paste -sd' '; }
create() { docker service create -d --no-resolve-image --stop-grace-period 0s "$@" >/dev/null; }

# No node has the image's platform: said of all three.
curl -sS --fail-with-body --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" -H 'Content-Type: application/json' http://d/v1.41/services/create -d '{
  "Name":"foreign","TaskTemplate":{"ContainerSpec":{"Image":"busybox:latest"},
  "Placement":{"Platforms":[{"Architecture":"s390x","OS":"linux"}]}}}' >/dev/null
foreign() { docker service ps --no-trunc --format '{{.Error}}' foreign | finds -F 'no suitable node (unsupported platform on 3 nodes)'; }
eventually 5 "the platform's refusal" foreign

# A job for every node runs on one that comes later, too.
create --name everywhere --mode global-job busybox:latest true
completed() { [ "$(docker service ls --filter name=everywhere --format '{{.Replicas}}')" = "0/0 ($1/$1 completed)" ]; }
eventually 20 "the job on three nodes" completed 3
cluster add 4
cluster ctl 4 swarm join --token "$(ctl swarm join-token -q worker)" --advertise-addr 198.18.0.14 198.18.0.11:2377 >/dev/null
eventually 30 "the job on the fourth" completed 4

# The delay before restarts is not waited for when a node is drained; its return moves nothing.
create --name patient --restart-delay 10m --constraint node.hostname!=node1 --constraint node.hostname!=node4 --replicas 2 busybox:latest sleep 1000
eventually 20 "2 tasks" runs patient 2
is "one on each" "node2=1 node3=1" "$(where patient)"
docker node update --availability drain node3 >/dev/null
moved() { [ "$(where "$1")" = "$2" ]; }
runs_on() { runs "$1" "$2" && moved "$1" "$3"; }
eventually 20 "the drained node's tasks to move" runs_on patient 2 "node2=2"
drained() { [ -z "$(cluster ctl 3 ps -q)" ]; }
eventually 20 "the drained node to be empty" drained
docker node update --availability active node3 >/dev/null
is "after its return" "node2=2" "$(where patient)"

# Tasks are spread over racks, and within a rack over its nodes: node4 is alone in its own.
for i in 1 2 3; do docker node update --label-add rack=a node$i >/dev/null; done
docker node update --label-add rack=b node4 >/dev/null
create --name spread --placement-pref spread=node.labels.rack --placement-pref spread=engine.labels.none --replicas 6 busybox:latest sleep 1000
eventually 30 "6 spread tasks" runs spread 6
is "spread over racks" "node1=1 node2=1 node3=1 node4=3" "$(where spread)"
# A rack that takes no more keeps nobody waiting.
docker node update --availability pause node4 >/dev/null
docker service scale -d spread=9 >/dev/null
eventually 30 "9 spread tasks" runs spread 9
is "with one rack paused" "node1=2 node2=2 node3=2 node4=3" "$(where spread)"
docker node update --availability active node4 >/dev/null
docker service rm spread >/dev/null

# What a node offers beside CPU and memory: claimed by count, given by name.
offer() { cluster stop 4; DAEMON_ARGS="$*" cluster start 4 >/dev/null; }
offered() { docker node inspect --format '{{json .Description.Resources.GenericResources}}' node4; }
offers() { offered | finds -F "$1"; }
offer --label disk=fast --node-generic-resource gpu=A --node-generic-resource gpu=B --node-generic-resource ssd=3
eventually 30 "node 4's offer" offers '{"NamedResourceSpec":{"Kind":"gpu","Value":"A"}},{"NamedResourceSpec":{"Kind":"gpu","Value":"B"}},{"DiscreteResourceSpec":{"Kind":"ssd","Value":3}}'
is "as the node itself says" "$(offered)" "$(cluster ctl 4 info --format '{{json .GenericResources}}')"
is "its engine's label" fast "$(docker node inspect --format '{{.Description.Engine.Labels.disk}}' node4)"
create --name claims --generic-resource gpu=1 --generic-resource ssd=1 --replicas 3 --restart-delay 0s busybox:latest sleep 1000
eventually 30 "2 of 3 claims" runs claims 2
# The third waits, on no node.
is "where claims run" "=1 node4=2" "$(where claims)"
errors() { docker service ps --no-trunc --format '{{.Error}}' claims; }
says() { errors | finds -F "$1"; }
eventually 5 "the third claim's refusal" says 'no suitable node (insufficient resources on 4 nodes)'
given() { for id in $(cluster ctl 4 ps -q --filter label=com.docker.swarm.service.name=claims); do cluster ctl 4 exec "$id" sh -c 'echo $DOCKER_RESOURCE_GPU/$DOCKER_RESOURCE_SSD'; done | sort | paste -sd' '; }
is "what tasks were given" "A/1 B/1" "$(given)"
# Freed by one, taken by the next.
docker service scale -d claims=1 >/dev/null
eventually 30 "1 claim" runs claims 1
docker service scale -d claims=2 >/dev/null
eventually 30 "2 claims" runs claims 2
is "what tasks were given then" "A/1 B/1" "$(given)"
# The node comes back with less.
offer --node-generic-resource gpu=B --node-generic-resource ssd=3
eventually 30 "the one that holds A to go" says 'assigned node no longer meets constraints'
eventually 30 "1 claim to stay" runs claims 1
is "who stays" "B/1" "$(given)"
offer --node-generic-resource gpu=B --node-generic-resource gpu=C --node-generic-resource ssd=3 --cdi-spec-dir "$CLUSTER_DIR/cdi"
eventually 30 "2 claims again" runs claims 2
is "what tasks have in the end" "B/1 C/1" "$(given)"

# An invented CDI device with an alias, whose file appears while the daemon runs.
mkdir -p "$CLUSTER_DIR/cdi"
describe_gpu() {
  cat >"$CLUSTER_DIR/cdi/gpu.yaml" <<EOF
cdiVersion: 0.7.0
kind: example.com/gpu
containerEdits:
  env: [DRIVER=$1]
  additionalGids: [4242]
  mounts: [{hostPath: $CLUSTER_DIR/cdi, containerPath: /opt/driver, options: [ro, bind]}]
  hooks: [{hookName: createRuntime, path: /bin/sh, args: [sh, -c, ": >$CLUSTER_DIR/cdi/hook-$1"]}]
devices:
- {name: "0", containerEdits: {deviceNodes: [{path: /dev/invented, hostPath: /dev/zero}]}}
- {name: GPU-a, containerEdits: {deviceNodes: [{path: /dev/invented, hostPath: /dev/zero}]}}
EOF
}
describe_gpu 1
echo '{' >"$CLUSTER_DIR/cdi/bad.json"
# shellcheck disable=SC2016
use_gpu='test -c /dev/invented && test -f /opt/driver/hook-$DRIVER && id -G | grep -qw 4242 && echo driver $DRIVER'
is "a container's GPU" "driver 1" "$(cluster docker 4 run --name gpu --network none --gpus all busybox:latest sh -c "$use_gpu")"
describe_gpu 2
is "its GPU at the next start" "driver 2" "$(cluster docker 4 start -a gpu)"
cluster docker 4 rm gpu >/dev/null
{ cluster ctl 4 create --gpus 2 busybox:latest true 2>&1 || true; } | finds -F 'this node has 1 of example.com/gpu' || fail "two GPUs of one"
{ cluster ctl 4 doctor || true; } | finds -F bad.json || fail "the doctor's word on a bad CDI file"
rm "$CLUSTER_DIR/cdi/bad.json"
ctl service create -d --no-resolve-image --stop-grace-period 0s --name gpu --gpus 1 --replicas 2 busybox:latest sleep 1000 >/dev/null
eventually 30 "the task with the GPU" runs gpu 1
is "a task's GPU" "driver 2" "$(cluster docker 4 exec "$(cluster docker 4 ps -q --filter name=gpu)" sh -c "$use_gpu")"
docker service ps --no-trunc --format '{{.Error}}' gpu | finds -F 'devices missing or reserved' || fail "the other task's reason"
docker service rm gpu >/dev/null

# Service options, set through both clients, take effect on a worker.
inside() { cluster docker 4 exec "$(cluster docker 4 ps -q --filter name=options)" sh -c "$1" 2>/dev/null; }
reports() { [ "$(inside "$1")" = "$2" ]; }
wanted_task() { docker service ps -q --filter desired-state=running options; }
ctl service create -d --no-resolve-image --stop-grace-period 0s --name options --constraint node.hostname==node4 \
  --container-shm-size 96m --container-devices /dev/zero:/dev/given:r busybox:latest sleep 1000 >/dev/null
eventually 30 "the device" reports 'test -c /dev/given && head -c 3 /dev/given | wc -c' 3
inside 'cat /proc/mounts' | finds ' /dev/shm .*size=98304k' || fail "the size of /dev/shm"
can_mount='mkdir -p /m; mount -t tmpfs tmpfs /m && echo yes || echo no'
is "an unprivileged task mounts" no "$(inside "$can_mount")"
first_task=$(wanted_task)
docker service update -d --label-add com.swarmd.restart.max-delay=1m options >/dev/null
is "the task after restart.max-delay was set" "$first_task" "$(wanted_task)"
docker service update -d --label-add com.swarmd.container.privileged=true options >/dev/null
eventually 30 "a privileged task" reports "$can_mount" yes
is "Privileged, ShmSize and Devices" "true 100663296 /dev/given" "$(cluster docker 4 inspect --format \
  '{{.HostConfig.Privileged}} {{.HostConfig.ShmSize}} {{(index .HostConfig.Devices 0).PathInContainer}}' \
  "$(cluster docker 4 ps -q --filter name=options)")"
# The update's status changes by itself, so a rollback may name an outdated version.
eventually 10 "the rollback's request" ctl service rollback -d options
eventually 30 "the rollback" reports "$can_mount" no
if refusal=$(docker service create -d --label com.swarmd.container.privilegd=true busybox:latest 2>&1); then
  fail "an unknown option was accepted"
fi
finds -F 'nearest known one is com.swarmd.container.privileged' <<<"$refusal" || fail "the refusal: $refusal"
create --name absent --restart-condition none --label com.swarmd.container.devices=/dev/absent busybox:latest true
names_device() { docker service ps --no-trunc --format '{{.Error}}' absent | finds -F '/dev/absent'; }
eventually 20 "the error about a missing device" names_device
# Only node 3 has a second runtime: a wrapper of runc that logs its calls.
marked=$CLUSTER_DIR/marked
printf '#!/bin/sh\necho "$*" >>%s.log\nexec runc "$@"\n' "$marked" >"$marked"
chmod +x "$marked"
restart_third() { cluster stop 3; DAEMON_ARGS="${DAEMON_ARGS:-} $*" cluster start 3 >/dev/null; }
if refusal=$(cluster docker 3 run --rm --runtime marked busybox:latest true 2>&1); then
  fail "an unknown runtime ran"
fi
finds -F 'unknown or invalid runtime name: marked' <<<"$refusal" || fail "the refusal: $refusal"
if refusal=$(create --label com.swarmd.container.runtime=marked busybox:latest true 2>&1); then
  fail "a service with an unknown runtime was accepted"
fi
finds -F 'no node has the runtime marked' <<<"$refusal" || fail "the refusal: $refusal"
restart_third --add-runtime "marked=$marked"
is "the runtime in info" "$marked" "$(cluster docker 3 info --format '{{(index .Runtimes "marked").Path}}')"
advertises() { docker node inspect --format '{{.Description.Engine.Plugins}}' node3 | finds -F '{Runtime marked}'; }
eventually 20 "node 3 to advertise the runtime" advertises
create --name marked --replicas 2 --replicas-max-per-node 1 --label com.swarmd.container.runtime=marked \
  busybox:latest sleep 1000
eventually 30 "a task with the runtime" runs marked 1
lacks_runtime() { docker service ps --no-trunc --format '{{.Error}}' marked | finds -F 'missing runtime on 3 nodes'; }
eventually 10 "the other task's reason" lacks_runtime
restart_third
container=$(cluster docker 3 ps -q --filter name=marked)
is "the dropped runtime" marked "$(cluster docker 3 inspect -f '{{.HostConfig.Runtime}}' "$container")"
cluster docker 3 exec "$container" true
finds ' exec ' <"$marked.log" || fail "the exec did not use the container's runtime"
docker service rm marked >/dev/null
source "$root/Tests/ClusterTests/Scenarios/lib/crun.sh"
# Five restarts wait 0.2 + 0.4 + 0.8 + 1.6 + 3.2 s. A slow machine only adds to that, and the history keeps the tasks.
create --name backoff --restart-delay 200ms --restart-max-attempts 5 --label com.swarmd.restart.max-delay=1m \
  busybox:latest false
failures() { [ "$(docker service ps --format '{{.CurrentState}}' backoff | grep -c '^Failed')" = 6 ]; }
eventually 60 "six failed tasks" failures
last_run=$(curl -sS --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" -G http://d/tasks --data-urlencode 'filters={"service":["backoff"]}' |
  jq -r 'max_by(.CreatedAt) | .CreatedAt, .Status.Timestamp' | date -f - +%s%3N | paste -sd' ')
[ $((${last_run#* } - ${last_run% *})) -ge 3000 ] || fail "the last restart did not wait 3.2 s: $last_run"
is_consistent
