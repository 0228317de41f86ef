# shellcheck shell=bash
# An encrypted overlay against the same WireGuard implementation without swarmd: `Scripts/bench encryption`.
#
# One TCP stream of iperf3 runs between two nodes of a test cluster: between two tasks, and between the hosts through a
# WireGuard tunnel with its usual settings. The rounds alternate. Fails if the median ratio is below 0.85.
# BENCH_ROUNDS replaces the 7 rounds, and BENCH_SECONDS the 4 s of each measurement.
measure_encryption() (
  scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
  work=$(mktemp -d "${TMPDIR:-/tmp}/swarm-bench-XXXXXX")
  export CLUSTER_NAME=benc CLUSTER_DIR=$work/cluster
  cluster=$scripts/cluster
  trap '"$cluster" down; rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM
  # With the node's own /run, where wireguard-go puts its socket.
  on_host() { nsenter -t "$(<"$CLUSTER_DIR/n$1/holder.pid")" -m -n -- "${@:2}"; }
  task_of() { "$cluster" ctl "$1" container inspect --format "$2" "$("$cluster" ctl "$1" ps -q)"; }

  "$cluster" up 2 --managers 1 >/dev/null
  "$cluster" ctl 1 network create --driver overlay --opt encrypted bench >/dev/null
  "$cluster" ctl 1 service create -q --name bench --mode global --network bench --no-resolve-image \
    busybox:latest sleep 1000000 >/dev/null
  implementation=$("$cluster" ctl 1 network keys --format json | jq -r '.Nodes[0].Implementation')
  for node in 1 2; do (umask 077; wg genkey >"$work/key$node"); done
  for node in 1 2; do
    other=$((3 - node))
    if [ "$implementation" = kernel ]; then
      on_host $node ip link add bare type wireguard
    else
      on_host $node wireguard-go bare >/dev/null 2>&1
    fi
    on_host $node wg set bare private-key "$work/key$node" listen-port 51820 peer "$(wg pubkey <"$work/key$other")" \
      endpoint "198.18.0.1$other:51820" allowed-ips "198.19.0.$other/32"
    on_host $node ip address add "198.19.0.$node/24" dev bare
    on_host $node ip link set bare mtu 1420 up
  done
  task1=(nsenter "--net=/proc/$(task_of 1 '{{.State.Pid}}')/ns/net")
  task2=(nsenter "--net=/proc/$(task_of 2 '{{.State.Pid}}')/ns/net")
  address=$(task_of 2 '{{.NetworkSettings.Networks.bench.IPAddress}}')
  "${task2[@]}" iperf3 --server --daemon
  on_host 2 iperf3 --server --daemon
  # rate SECONDS ADDRESS COMMAND...: the Mbit/s that arrive when COMMAND runs the client.
  rate() {
    "${@:3}" iperf3 --client "$2" --time "$1" --connect-timeout 2000 --json |
      jq -e '.end.sum_received.bits_per_second / 1e6 | round'
  }
  wait_for 30 "the overlay" rate 1 "$address" "${task1[@]}"
  wait_for 30 "the bare tunnel" rate 1 198.19.0.2 on_host 1

  echo "WireGuard: $implementation"
  for round in $(seq "${BENCH_ROUNDS:-7}"); do
    bare=$(rate "${BENCH_SECONDS:-4}" 198.19.0.2 on_host 1)
    overlay=$(rate "${BENCH_SECONDS:-4}" "$address" "${task1[@]}")
    echo "round $round: bare $bare Mbit/s, overlay $overlay Mbit/s"
    echo "[$bare, $overlay]" >>"$work/rounds"
  done
  # shellcheck disable=SC2016 # jq expands $ratio
  jq -L "$scripts/bench.d" -sr 'include "median";
    (map(.[1] / .[0]) | median) as $ratio
    | "median: bare \(map(.[0]) | median) Mbit/s, overlay \(map(.[1]) | median) Mbit/s, "
      + "ratio \($ratio * 1000 | round / 1000) (goal 0.85: \(if $ratio >= 0.85 then "met" else "missed" end))"' \
    "$work/rounds" | tee "$work/result"
  grep -q ': met' "$work/result"
)
