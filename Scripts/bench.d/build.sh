# shellcheck shell=bash
# `swarmctl build` against bare buildah with the same Dockerfile: `Scripts/bench build`.
#
# The project has two stages and 500 source files. Its first stage makes a dependency layer, then compresses the source.
# The rounds alternate between the sides, and time three builds each: with an empty cache, after a change of one source
# file, and with no change. swarmd's time includes the upload and unpacking the result in containerd, so that it can
# run. buildah's result stays in its own store. Fails if a median is above 1.2 times buildah's.
# BENCH_BUILD_MB replaces the dependency layer's 20 MB, and BENCH_ROUNDS the 5 rounds.
measure_build() (
  scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
  command -v buildah >/dev/null || die "this benchmark needs buildah"
  work=$(mktemp -d /var/tmp/swarm-bench-XXXXXX)
  export CLUSTER_NAME=bbld CLUSTER_DIR=$work/cluster
  unset HTTP_PROXY HTTPS_PROXY http_proxy https_proxy
  cluster=$scripts/cluster
  trap '"$cluster" down; rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM
  set -e; shopt -s inherit_errexit
  "$cluster" up 1 >/dev/null
  ctl() { "$cluster" ctl 1 "$@"; }
  bare() {
    "$cluster" run 1 unshare --mount buildah --root "$work/root" --runroot "$work/run" --storage-driver overlay \
      --cgroup-manager cgroupfs "$@"
  }
  ours=(ctl build -t bench) theirs=(bare bud --layers --pull=never --network=host --runtime=runc -t bench)
  milliseconds() {
    local from
    from=$(now_us)
    "$@" >"$work/output" 2>&1 || die "$*: $(cat "$work/output")"
    echo $((($(now_us) - from) / 1000))
  }

  mkdir -p "$work/app/src"
  for file in $(seq 500); do seq "$file" $((file + 2000)) >"$work/app/src/$file"; done
  cat >"$work/app/Dockerfile" <<END
FROM busybox:latest AS dependencies
RUN head -c $((${BENCH_BUILD_MB:-20} * 1000000)) /dev/urandom >/dependencies
FROM dependencies AS compile
COPY src /src
RUN cat /src/* | bzip2 >/program
FROM dependencies
COPY --from=compile /program /
CMD ["/program"]
END
  ctl image save busybox:latest >"$work/busybox.tar"
  bare pull -q "docker-archive:$work/busybox.tar" >/dev/null
  "${ours[@]}" "$work/app" >/dev/null

  for round in $(seq "${BENCH_ROUNDS:-5}"); do
    for kind in uncached changed unchanged; do
      flags=()
      [ $kind != uncached ] || flags=(--no-cache)
      [ $kind != changed ] || echo "$round" >"$work/app/src/1"
      sync; bare_ms=$(milliseconds "${theirs[@]}" "${flags[@]}" "$work/app")
      sync; our_ms=$(milliseconds "${ours[@]}" "${flags[@]}" "$work/app")
      echo "round $round, $kind: buildah $bare_ms ms, swarmctl $our_ms ms"
      echo "[\"$kind\", $bare_ms, $our_ms]" >>"$work/rounds"
    done
  done
  # shellcheck disable=SC2016 # jq expands the variables
  jq -L "$scripts/bench.d" -sr 'include "median";
    group_by(.[0])[] | (map(.[1]) | median) as $bare | (map(.[2]) | median) as $ours
    | "\(.[0][0]): buildah \($bare) ms, swarmctl \($ours) ms, \($ours / $bare * 100 | round / 100) times "
      + "(\(if $ours <= 1.2 * $bare then "met" else "missed" end))"' "$work/rounds" | tee "$work/result"
  ! grep -q missed "$work/result"
)
