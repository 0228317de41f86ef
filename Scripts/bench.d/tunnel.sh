# shellcheck shell=bash disable=SC2154
# A machine's tunnel against the same WireGuard without swarmd: `Scripts/bench tunnel`.
#
# One TCP stream of iperf3 runs from the cluster's client: to node 1 through bare WireGuard with the tunnel's MTU, and
# through a tunnel to a service's virtual IP. "near" has the endpoint, the tunnel's task and the service on node 1.
# "far" has the tunnel's task on node 2, so that each packet crosses the LAN twice more. The rounds alternate.
# Fails if the median ratio of "near" is below 0.8.
# BENCH_ROUNDS replaces the 3 rounds, and BENCH_SECONDS the 4 s of each measurement.
# All ends run Debian 13's wireguard-go, as the tunnel's image does. BENCH_OWN_WIREGUARD=1 uses this machine's.
measure_tunnel() (
  scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
  # shellcheck source=Scripts/trials.d/tunnel.sh
  source "$scripts/trials.d/tunnel.sh"
  work=$(mktemp -d "${TMPDIR:-/tmp}/swarm-bench-XXXXXX")
  export CLUSTER_NAME=btun CLUSTER_DIR=$work/cluster
  cluster=$scripts/cluster
  trap '"$cluster" down; rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM
  ctl() { "$cluster" ctl 1 "$@"; }
  # shellcheck disable=SC2317  # called as an argument
  on_node() { nsenter -t "$(<"$CLUSTER_DIR/n1/holder.pid")" -m -n -- "$@"; }

  if [ -z "${BENCH_OWN_WIREGUARD:-}" ]; then
    # shellcheck source=Scripts/lib.d/debian13.sh
    source "$scripts/lib.d/debian13.sh"
    debian_unpack trixie "$work/debian" wireguard-go
    install -D -t "$work/bin" "$work/debian/usr/bin/wireguard-go"
    export PATH=$work/bin:$PATH WG_QUICK_USERSPACE_IMPLEMENTATION=$work/bin/wireguard-go
  fi
  "$cluster" up 2 --managers 1 >/dev/null
  import_tunnel_image 1 2
  start_laptop
  for name in near far; do ctl network create --driver overlay $name >/dev/null; done
  ctl service create -q --name sink --network near --network far --constraint node.hostname==node1 \
    --no-resolve-image busybox:latest sleep 1000000 >/dev/null
  "$cluster" enter 1 sink.1 iperf3 --server --daemon
  on_node iperf3 --server --daemon
  umask 077
  declare -A address=([bare]=172.16.0.1)
  node=0
  for name in near far; do
    ctl tunnel add -q --image tunnel:test --network $name --endpoint 198.18.0.11 \
      --constraint "node.hostname==node$((node += 1))" $name >"$work/$name.conf"
    "$laptop" wg-quick up "$work/$name.conf" &>/dev/null
    address[$name]=$("$laptop" getent ahostsv4 sink | awk 'NR == 1 { print $1 }')
  done
  keys=("" "$(wg genkey)" "$(wg genkey)")
  # bare_end NUMBER PEER'S-ADDRESS COMMAND
  bare_end() {
    printf '%s\n' '[Interface]' "PrivateKey = ${keys[$1]}" "Address = 172.16.0.$1/30" 'MTU = 1280' \
      'ListenPort = 51820' '[Peer]' "PublicKey = $(wg pubkey <<<"${keys[3 - $1]}")" "Endpoint = $2:51820" \
      'AllowedIPs = 172.16.0.0/30' >"$work/bare$1.conf"
    "$3" wg-quick up "$work/bare$1.conf" &>/dev/null
  }
  bare_end 1 198.18.0.200 on_node
  bare_end 2 198.18.0.11 "$laptop"
  # rate NAME SECONDS: the Mbit/s that arrive.
  rate() {
    "$laptop" iperf3 --client "${address[$1]}" --time "$2" --connect-timeout 2000 --json |
      jq -e '.end.sum_received.bits_per_second / 1e6 | round'
  }
  for name in bare near far; do wait_for 30 "the tunnel $name" rate $name 1; done

  ctl service logs --raw near 2>&1 | grep ^using
  for round in $(seq "${BENCH_ROUNDS:-3}"); do
    rates=()
    for name in bare near far; do rates+=("$(rate $name "${BENCH_SECONDS:-4}")"); done
    echo "round $round: bare ${rates[0]}, near ${rates[1]}, far ${rates[2]} Mbit/s"
    echo "[${rates[0]}, ${rates[1]}, ${rates[2]}]" >>"$work/rounds"
  done
  jq -L "$scripts/bench.d" -sr 'include "median";
    def ratio(i): map(.[i] / .[0]) | median * 1000 | round / 1000;
    "median: bare \(map(.[0]) | median) Mbit/s, far \(ratio(2)), near \(ratio(1)) "
      + "(goal 0.8: \(if ratio(1) >= 0.8 then "met" else "missed" end))"' "$work/rounds" | tee "$work/result"
  grep -q ': met' "$work/result"
)
