# shellcheck shell=bash
# A call to a peered swarm against an encrypted overlay: `Scripts/bench peering`.
#
# One TCP stream of iperf3 runs from a task on node 1 to a task on node 2 over an encrypted overlay, and to two exported
# tasks of a second swarm: one on its gateway (node 3), and one behind that on its worker (node 4). The rounds
# alternate. Fails if the median ratio of the longer path to the overlay is below 0.8.
# BENCH_ROUNDS replaces the 5 rounds, and BENCH_SECONDS the 4 s of each measurement.
measure_peering() (
  scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
  work=$(mktemp -d "${TMPDIR:-/tmp}/swarm-bench-XXXXXX")
  export CLUSTER_NAME=bpeer CLUSTER_DIR=$work/cluster
  cluster=$scripts/cluster
  trap '"$cluster" down; rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM
  ctl() { "$cluster" ctl "$@"; }
  task_of() { ctl "$1" container inspect --format "$2" "$(ctl "$1" ps -q)"; }
  # in_task NODE COMMAND...: in the network namespace of the node's only task.
  in_task() { nsenter "--net=/proc/$(task_of "$1" '{{.State.Pid}}')/ns/net" "${@:2}"; }
  idle() { ctl "$1" service create -q --network bench --no-resolve-image "${@:2}" busybox:latest sleep 1000000; }
  import() { ctl 1 exec "$(ctl 1 ps -q)" nslookup -type=a "$1.east." | grep -Eo '\b2(4[89]|5[01])(\.[0-9]+){3}'; }
  # rate SECONDS ADDRESS: the Mbit/s that arrive from node 1's task.
  rate() {
    in_task 1 iperf3 --client "$2" --time "$1" --connect-timeout 2000 --json |
      jq -e '.end.sum_received.bits_per_second / 1e6 | round'
  }

  {
    "$cluster" up 2 --managers 1
    for node in 3 4; do "$cluster" add $node; done
    ctl 3 swarm init --advertise-addr 198.18.0.13
    ctl 4 swarm join --token "$(ctl 3 swarm join-token -q worker)" 198.18.0.13:2377
    ctl 1 network create --driver overlay --opt encrypted bench
    ctl 3 network create --driver overlay bench
    idle 1 --name bench --mode global
    for node in 3 4; do idle 3 --name "on$node" --constraint "node.hostname==node$node" --export west; done
    ctl 1 peer add east "$(ctl 3 peer token -q west)"
  } >/dev/null
  for node in 2 3 4; do in_task $node iperf3 --server --daemon; done
  wait_for 30 "the imports" import on4
  addresses=("$(task_of 2 '{{.NetworkSettings.Networks.bench.IPAddress}}')" "$(import on3)" "$(import on4)")
  for address in "${addresses[@]}"; do wait_for 30 "the server at $address" rate 1 "$address"; done

  echo "WireGuard: $(ctl 1 network keys --format json | jq -r '.Nodes[0].Implementation')"
  for round in $(seq "${BENCH_ROUNDS:-5}"); do
    overlay=$(rate "${BENCH_SECONDS:-4}" "${addresses[0]}")
    gateway=$(rate "${BENCH_SECONDS:-4}" "${addresses[1]}")
    worker=$(rate "${BENCH_SECONDS:-4}" "${addresses[2]}")
    echo "round $round: overlay $overlay Mbit/s, peer's gateway $gateway Mbit/s, peer's worker $worker Mbit/s"
    echo "[$overlay, $gateway, $worker]" >>"$work/rounds"
  done
  # shellcheck disable=SC2016 # jq expands $ratio
  jq -L "$scripts/bench.d" -sr 'include "median";
    (map(.[2] / .[0]) | median) as $ratio
    | "median: overlay \(map(.[0]) | median) Mbit/s, gateway \(map(.[1]) | median) Mbit/s, "
      + "worker \(map(.[2]) | median) Mbit/s, "
      + "ratio \($ratio * 1000 | round / 1000) (goal 0.8: \(if $ratio >= 0.8 then "met" else "missed" end))"' \
    "$work/rounds" | tee "$work/result"
  grep -q ': met' "$work/result"
)
