# Pulling and unpacking an image from a registry on the engine's loopback. Sourced by Scripts/bench.
# BENCH_PULL_MB replaces the 500 MB, and BENCH_PULL_ROUNDS the 5 rounds.
# shellcheck disable=SC2154 # dir, here and engines are set by Scripts/bench.

pull_megabytes=${BENCH_PULL_MB:-500} pull_rounds=${BENCH_PULL_ROUNDS:-5}
pull_registry=127.0.0.1:5000

# Every engine gets a registry in its own namespace, on the same storage. It ends with the engine's cgroup.
start_pull_registry() {
  (
    join_cgroup "$1"
    exec setsid nsenter --net="/run/netns/bench-$1" docker-registry serve "$dir/pull/registry.yml"
  ) </dev/null >"$dir/$1/registry.log" 2>&1 9>&- &
  disown
  wait_for 20 "the registry of $1" in_engine "$1" curl -fsS --noproxy '*' "http://$pull_registry/v2/"
}

# timed_pull ENGINE: samples the time until the image is unpacked, then removes the image.
timed_pull() {
  local engine=$1 image=$pull_registry/bench:latest from
  # Writing back the previous round's files is not part of this one.
  sync
  from=$(now_us)
  api "$engine" POST "/images/create?fromImage=$pull_registry/bench&tag=latest" >"$dir/$engine/pulled"
  sample pull "$engine" $((($(now_us) - from) / 1000))
  if ! grep -q 'Downloaded newer image' "$dir/$engine/pulled" || grep -q 'Already exists' "$dir/$engine/pulled"; then
    die "$engine did not download the whole image: $(tail -n 1 "$dir/$engine/pulled")"
  fi
  api "$engine" GET "/images/$image/json" | jq -e ".Size >= $pull_megabytes * 990000" >/dev/null ||
    die "$engine did not unpack $pull_megabytes MB"
  api "$engine" DELETE "/images/$image" | grep -q Deleted || die "$engine did not remove the image"
}

measure_pull() {
  local engine round
  mkdir -p "$dir/pull"
  cat >"$dir/pull/registry.yml" <<END
version: 0.1
log: { level: error, accesslog: { disabled: true } }
storage: { filesystem: { rootdirectory: $dir/pull/storage } }
http: { addr: "$pull_registry" }
END
  python3 "$here/bench.d/pull_image.py" "$dir/pull/layout" "$pull_megabytes" "$(dpkg --print-architecture)"
  for engine in "${engines[@]}"; do start_pull_registry "$engine"; done
  nsenter --net=/run/netns/bench-ours skopeo --insecure-policy copy -q --dest-tls-verify=false \
    "oci:$dir/pull/layout" "docker://$pull_registry/bench:latest"
  rm -r "$dir/pull/layout"
  for round in $(seq "$pull_rounds"); do
    for engine in $(order "$round"); do timed_pull "$engine"; done
  done
  row "pull and unpack $pull_megabytes MB" "ms p50" "$(median pull ours)" "$(median pull docker)" - faster 1
}
