#!/usr/bin/env bash
# The mesh and sidecars on one node: `Scripts/bench mesh [requests | start]`. Fails if a median misses its goal.
#
# requests  wrk calls nginx through two Envoys, on 16 connections. In the mesh they are sidecars, with an overlay, a
#           virtual IP and an allow list. "bare" has the same configurations and certificates in two containers without
#           a network, which one veth pair joins. The rounds alternate. The goal is 0.9 of bare.
# start     The time from `service create` until its task runs, alone and with a sidecar of each order, which must run
#           too. All containers are BusyBox. The goal is 2.2 times alone. "envoy" is the mesh's proxy, without a goal.
#
# BENCH_ROUNDS replaces the 9 rounds, and BENCH_SECONDS the 3 s of each. It needs Scripts/install-dependencies.
here=$(cd "$(dirname "$0")" && pwd)
[ -n "${SWARM_BIN:-}" ] || [ ! -x "$here/../../.build/release/swarmd" ] || export SWARM_BIN=$here/../../.build/release
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$here/../../Tests/ClusterTests/Scenarios/common.sh"
# shellcheck source=Scripts/lib.d/envoy.sh
source "$root/Scripts/lib.d/envoy.sh"
[[ $# -le 1 && ${1:-start} =~ ^(requests|start)$ ]] || fail "unknown part '$*': give requests or start"
export DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1
cluster up 1 >/dev/null
import_envoy_image 1
work=$CLUSTER_DIR/mesh
mkdir "$work"
median='include "median";
  def ratio(i): map(.[i] / .[0]) | median * 1000 | round / 1000; def verdict: if . then "met" else "missed" end;'
pid_of() { docker inspect -f '{{.State.Pid}}' "$(docker ps -qf "name=$1")"; }
inside() { nsenter --net="/proc/$(pid_of "$1")/ns/net" "${@:2}"; }
idle='image: "busybox:latest", command: [sleep, "100000"], stop_signal: SIGKILL'

# bare NAME: a copy of that service's proxy.
bare() {
  local proxy arguments
  proxy=$(pid_of "bench_$1-mesh.")
  mkdir "$work/$1"
  cp -rL "/proc/$proxy/root"/{etc/envoy,run/identity} "$work/$1"
  sed -i 's/"address":"bench_api"/"address":"172.16.0.2"/' "$work/$1/envoy/mesh.json"
  mapfile -d '' arguments <"/proc/$proxy/cmdline"
  docker run -d --name "bare-$1" --network none -v "$work/$1/envoy:/etc/envoy:ro" \
    -v "$work/$1/identity:/run/identity:ro" "$envoy_image" "${arguments[@]}" >/dev/null
}
rate() {
  inside "$1" wrk -t 1 -c 16 -d "${BENCH_SECONDS:-3}s" -H 'Host: api' http://127.0.0.1:15001/ >"$work/wrk"
  ! grep -E 'Non-2xx|errors' "$work/wrk" >&2 || fail "requests from $1 have failed"
  awk '/^Requests/ { print int($2) }' "$work/wrk"
}
measure_requests() (
  trap stop_servers EXIT
  ctl stack deploy -q --wait --resolve-image never -c - bench >/dev/null <<<"services:
    web: {$idle, x-swarmd: {mesh: {}}}
    api: {$idle, x-swarmd: {ready: {tcp: 443}, mesh: {port: 8080, allow: [web]}}}"
  bare web
  bare api
  inside bare-web ip link add wire type veth peer name wire netns "$(pid_of bare-api)"
  inside bare-web sh -c 'ip address add 172.16.0.1/30 dev wire && ip link set wire up'
  inside bare-api sh -c 'ip address add 172.16.0.2/30 dev wire && ip link set wire up'
  echo "daemon off; master_process off; pid $work/nginx.pid; error_log stderr; events {}
    http { access_log off; server { listen 127.0.0.1:8080; return 200 ok; } }" >"$work/nginx.conf"
  for server in bare-api bench_api.1; do
    nsenter --net="/proc/$(pid_of $server)/ns/net" nginx -c "$work/nginx.conf" &>/dev/null &
    background_servers+=($!)
  done
  for client in bare-web bench_web.1; do
    eventually 20 "a call from $client" inside $client curl -fsS -m 5 --proxy 127.0.0.1:15001 http://api/
  done
  for round in $(seq "${BENCH_ROUNDS:-9}"); do
    floor=$(rate bare-web)
    ours=$(rate bench_web.1)
    echo "round $round: bare $floor, mesh $ours requests/s"
    echo "[$floor, $ours]" >>"$work/rates"
  done
  jq -L "$here" -sr "$median"'"median: bare \(map(.[0]) | median) requests/s, mesh \(ratio(1)) (goal 0.9: \(ratio(1) >= 0.9 | verdict))"' \
    "$work/rates" | tee -a "$work/results"
  docker rm -f bare-web bare-api >/dev/null
  ctl stack rm --detach=false bench >/dev/null
)

# start_time SERVICES: milliseconds by the daemon's own timestamps, so that nothing has to poll meanwhile.
start_time() {
  local began ran
  ctl stack deploy --resolve-image never -c - start >/dev/null \
    <<<"{services: {$1}, networks: {default: {name: warm, external: true}}}"
  sleep 2
  eventually 20 "all tasks run" all_run
  began=$(docker service inspect start_main | jq -r '.[0].CreatedAt')
  ran=$(tasks | jq -r '.[].Status.Timestamp' | date -f - +%s%3N | sort -n | tail -1)
  echo $((ran - $(date -d "$began" +%s%3N)))
  ctl stack rm --detach=false start >/dev/null
}
tasks() {
  curl -sS -m 30 --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" -G http://engine/tasks \
    --data-urlencode 'filters={"label":["com.docker.stack.namespace=start"]}'
}
all_run() { tasks | jq -e 'length > 0 and all(.Status.State == "running")'; }
measure_start() {
  local times
  ctl network create --driver overlay warm >/dev/null
  ctl service create -q --name warm --network warm --no-resolve-image busybox:latest sleep 100000 >/dev/null
  for round in $(seq "${BENCH_ROUNDS:-9}"); do
    times=("$(start_time "main: {$idle}")")
    for order in first after; do
      times+=("$(start_time "main: {$idle}, side: {$idle, x-swarmd: {sidecar: {of: main, order: $order}}}")")
    done
    times+=("$(start_time "main: {$idle, x-swarmd: {mesh: {}}}")")
    echo "round $round: alone ${times[0]}, first ${times[1]}, after ${times[2]}, envoy ${times[3]} ms"
    jq -sc . <<<"${times[*]}" >>"$work/starts"
  done
  jq -L "$here" -sr "$median"'"median: alone \(map(.[0]) | median) ms, envoy \(ratio(3)), first \(ratio(1)), after \(ratio(2)) "
    + "(goal 2.2: \(ratio(1) <= 2.2 and ratio(2) <= 2.2 | verdict))"' "$work/starts" | tee -a "$work/results"
}

[ "${1:-}" = start ] || measure_requests
[ "${1:-}" = requests ] || measure_start
! grep -q missed "$work/results" || fail "a goal was missed"
