# shellcheck shell=bash
# An image from node to node, against a push and a pull through a registry: `Scripts/bench images`.
#
# Node 1 has a loaded image. One side is the time from `service create` until node 2 has it unpacked. The other is a push
# to a registry on the same LAN and a pull on node 2. The rounds alternate, and both start with an empty receiver.
# Fails if the median transfer is slower, or if a daemon's anonymous memory grows by more than 100 MB during one.
# BENCH_IMAGE_MB replaces the 500 MB, and BENCH_ROUNDS the 3 rounds.
measure_images() (
  scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
  work=$(mktemp -d /var/tmp/swarm-bench-XXXXXX)
  export CLUSTER_NAME=bimg CLUSTER_DIR=$work/cluster
  unset HTTP_PROXY HTTPS_PROXY http_proxy https_proxy
  cluster=$scripts/cluster megabytes=${BENCH_IMAGE_MB:-500} registry=198.18.0.200:5000 server=""
  trap '[ -z "$server" ] || kill "$server"; "$cluster" down; rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM
  ctl() { "$cluster" ctl "$@"; }
  has_image() { curl -sf -o /dev/null --unix-socket "$CLUSTER_DIR/n2/swarmd.sock" http://d/images/bench:1/json; }
  # memory NODE: the daemon's anonymous memory, in kB.
  memory() {
    local key value
    while read -r key value _; do
      [ "$key" != RssAnon: ] || echo "$value"
    done <"/proc/$(<"$CLUSTER_DIR/n$1/swarmd.pid")/status"
  }

  # Each of these prints its milliseconds. This one adds each daemon's memory before, and at its peak.
  direct() {
    local from node now before=() peak=() deadline=$((SECONDS + 600))
    for node in 1 2; do before[node]=$(memory $node) peak[node]=0; done
    from=$(now_us)
    ctl 1 service create --detach --no-resolve-image --name bench --constraint node.hostname==node2 \
      --restart-condition none bench:1 /none >/dev/null
    until has_image; do
      [ $SECONDS -lt $deadline ] || die "node 2 did not get the image: $(ctl 1 service ps --no-trunc bench)"
      for node in 1 2; do now=$(memory $node) peak[node]=$((now > peak[node] ? now : peak[node])); done
      sleep 0.1
    done
    echo "$((($(now_us) - from) / 1000)), ${before[1]}, ${peak[1]}, ${before[2]}, ${peak[2]}"
    ctl 1 service rm bench >/dev/null
    wait_for 60 "node 2 to remove the image" ctl 2 image rm bench:1
  }
  through_registry() {
    local from name=$registry/bench$round:1
    ctl 1 image tag bench:1 "$name"
    from=$(now_us)
    ctl 1 image push "$name" >/dev/null
    ctl 2 image pull "$name" >/dev/null
    echo $((($(now_us) - from) / 1000))
    for node in 1 2; do ctl $node image rm "$name" >/dev/null; done
    rm -r "$work/storage/docker"
  }

  DAEMON_ARGS="--insecure-registry $registry" "$cluster" up 2 --managers 1 >/dev/null
  cat >"$work/registry.yml" <<END
version: 0.1
log: { level: error, accesslog: { disabled: true } }
storage: { filesystem: { rootdirectory: $work/storage } }
http: { addr: "$registry" }
END
  "$cluster" client docker-registry serve "$work/registry.yml" </dev/null >"$work/registry.log" 2>&1 &
  server=$!
  wait_for 20 "the registry" "$cluster" client curl -fsS "http://$registry/v2/"
  python3 "$scripts/bench.d/pull_image.py" "$work/layout" "$megabytes" "$(dpkg --print-architecture)"
  # As from `docker save` or a build, the layers are not compressed.
  skopeo --insecure-policy copy -q "oci:$work/layout" "docker-archive:$work/image.tar:bench:1"
  ctl 1 image load <"$work/image.tar" >/dev/null
  rm -r "$work/layout" "$work/image.tar"

  set -e; shopt -s inherit_errexit
  for round in $(seq "${BENCH_ROUNDS:-3}"); do
    sync; ours=$(direct)
    sync; theirs=$(through_registry)
    echo "round $round: registry $theirs ms, node to node ${ours%%,*} ms"
    echo "[$theirs, $ours]" >>"$work/rounds"
  done
  # shellcheck disable=SC2016 # jq expands the variables
  jq -L "$scripts/bench.d" -sr 'include "median";
    def mb: . / 1000 | round;
    (map(.[0]) | median) as $registry | (map(.[1]) | median) as $ours
    | (map(.[3] - .[2], .[5] - .[4]) | max | mb) as $growth
    | "median: registry \($registry) ms, node to node \($ours) ms (\(if $ours <= $registry then "met" else "missed" end))",
      "memory: sender \(.[0][2] | mb) MB, peak \(map(.[3]) | max | mb) MB; receiver \(.[0][4] | mb) MB, peak "
      + "\(map(.[5]) | max | mb) MB; largest growth \($growth) MB (\(if $growth <= 100 then "met" else "missed" end))"' \
    "$work/rounds" | tee "$work/result"
  ! grep -q missed "$work/result"
)
