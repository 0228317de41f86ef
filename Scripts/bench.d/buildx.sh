# shellcheck shell=bash
# `docker build` through conda-forge's buildx against `swarmctl build`: `Scripts/bench buildx`.
#
# Both copy 10,000 files into an image. The rounds alternate between the sides, and time two builds each: after a change
# of one file, and with no change. Fails if a median of buildx is above 1.25 times that of swarmctl.
# Before that, the new daemon gets a context of 1 GB. Fails if its anonymous memory, read every 20 ms, grows by 50 MiB.
# BENCH_FILES replaces the 10,000 files, BENCH_CONTEXT_MB the 1,000 MB, and BENCH_ROUNDS the 5 rounds.
measure_buildx() (
  scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
  command -v micromamba >/dev/null || die "this benchmark needs micromamba"
  # shellcheck source=Scripts/lib.d/conda.sh
  source "$scripts/lib.d/conda.sh"
  clients=$(conda_clients) || exit
  work=$(mktemp -d /var/tmp/swarm-bench-XXXXXX)
  export CLUSTER_NAME=bbdx CLUSTER_DIR=$work/cluster DOCKER_CONFIG=$work/config
  export DOCKER_HOST=unix://$CLUSTER_DIR/n1/swarmd.sock
  unset HTTP_PROXY HTTPS_PROXY http_proxy https_proxy DOCKER_BUILDKIT DOCKER_CONTEXT BUILDX_BUILDER
  cluster=$scripts/cluster megabytes=${BENCH_CONTEXT_MB:-1000}
  trap '"$cluster" down; rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM
  set -e; shopt -s inherit_errexit
  mkdir -p "$work"/{config,large,app}
  ln -s "$clients/cli-plugins" "$DOCKER_CONFIG"
  "$cluster" up 1 >/dev/null
  daemon=$(<"$CLUSTER_DIR/n1/swarmd.pid")
  # Without Scripts/cluster, whose start would count for swarmctl.
  declare -A programs=([buildx]=$clients/bin/docker [swarmctl]=$(dirname "$(readlink "/proc/$daemon/exe")")/swarmctl)
  # milliseconds SIDE FOLDER
  milliseconds() {
    local from
    from=$(now_us)
    "${programs[$1]}" --host "$DOCKER_HOST" build -t bench "$work/$2" >"$work/output" 2>&1 ||
      die "the build by $1: $(cat "$work/output")"
    echo $((($(now_us) - from) / 1000))
  }
  memory_kib() { awk '$1 == "RssAnon:" { print $2 }' "/proc/$daemon/status"; }
  printf 'FROM busybox:latest\nCOPY . /src\n' | tee "$work"/{large,app}/Dockerfile >/dev/null

  # One file has half of the size, and the others 1 MB each.
  head -c $((megabytes * 500000)) /dev/urandom >"$work/large/half"
  head -c $((megabytes * 500000)) /dev/urandom | split -a 5 -b 1000000 - "$work/large/"
  before=$(memory_kib) peak=$before
  milliseconds buildx large >"$work/time" &
  while kill -0 $! 2>/dev/null; do now=$(memory_kib) peak=$((now > peak ? now : peak)); sleep 0.02; done
  wait $!
  growth=$(((peak - before) / 1024))
  echo "$megabytes MB in $(<"$work/time") ms: the daemon had $((before / 1024)) MiB, and grew by $growth MiB" \
    "($( ((growth < 50)) && echo met || echo missed))" | tee "$work/result"
  rm -r "$work/large"
  "$cluster" ctl 1 image rm bench >/dev/null
  "$cluster" ctl 1 builder prune >/dev/null

  # Files of 2 kB, a hundred in each folder.
  for ((left = ${BENCH_FILES:-10000}; left > 0; left -= 100)); do
    mkdir "$work/app/$left"
    head -c $((2000 * (left < 100 ? left : 100))) /dev/urandom | split -b 2000 - "$work/app/$left/"
  done
  for side in buildx swarmctl; do milliseconds $side app >/dev/null; done
  declare -A times=()
  sides=(buildx swarmctl)
  for round in $(seq "${BENCH_ROUNDS:-5}"); do
    for kind in changed unchanged; do
      for side in "${sides[@]}"; do
        # The sides share a cache, so each needs a change of its own.
        [ $kind != changed ] || echo "$round $side" >"$work/app/edited"
        sync; times[$side]=$(milliseconds "$side" app)
      done
      echo "round $round, $kind: swarmctl ${times[swarmctl]} ms, buildx ${times[buildx]} ms"
      echo "[\"$kind\", ${times[swarmctl]}, ${times[buildx]}]" >>"$work/rounds"
    done
    sides=("${sides[1]}" "${sides[0]}")
  done
  # shellcheck disable=SC2016 # jq expands the variables
  jq -L "$scripts/bench.d" -sr 'include "median";
    group_by(.[0])[] | (map(.[1]) | median) as $ours | (map(.[2]) | median) as $buildx
    | "\(.[0][0]): swarmctl \($ours) ms, buildx \($buildx) ms, \($buildx / $ours * 100 | round / 100) times "
      + "(\(if $buildx <= 1.25 * $ours then "met" else "missed" end))"' "$work/rounds" | tee -a "$work/result"
  ! grep -q missed "$work/result"
)
