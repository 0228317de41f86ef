# The examples of priorities.md, then the queue, and an outside scheduler with a limited token.
# shellcheck shell=bash disable=SC2154 # common.sh defines `scenario_dir` and `root`.
cpus=$(($(ctl node inspect -f '{{.Description.Resources.NanoCPUs}}' self) / 10 ** 9))
stand_in "--reserve-cpu 4" "--reserve-cpu $cpus"
export SSL_CERT_FILE=$scenario_dir/api.pem
since=$EPOCHSECONDS
run_examples priorities.md
ctl service ps --no-trunc --format '{{.Node}} {{.Error}}' render |
  finds 'node1 "preempted by a task of a higher priority"' || fail "no preempted task on node1"

echo "-- the queue"
is_behind() { ctl explain render | finds -F 'Ahead in the queue: api, because its priority is higher (0 against -10).'; }
ctl service scale --detach api=2 >/dev/null
eventually 30 "the queue" is_behind

echo "-- an outside scheduler finds the only node with room"
ctl service rm render >/dev/null
ctl service create --detach --name db --replicas 2 --reserve-cpu "$cpus" --constraint 'node.hostname!=node4' \
  --init busybox:latest sleep 1d &>/dev/null
token=$(ctl token create --quiet --role deployer --stack batch filler)
results=$(printf 'sleep 1\ntrue\n' | cluster run 1 env SWARMCTL_TOKEN="$token" \
  "$root/Compose/scheduler/fill.py" https://198.18.0.11:2376 batch busybox:latest | sort | xargs)
is "the commands" "sleep 1: complete on node4 true: complete on node4" "$results"
is "the events" 1 "$(ctl events --since "$since" --until 0s --filter event=preempt | wc -l)"
ctl service rm api db >/dev/null
ctl policy rm batch >/dev/null
ctl token rm filler >/dev/null
