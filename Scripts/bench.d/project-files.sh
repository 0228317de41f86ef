#!/usr/bin/env bash
# What a project's unchanged files add to `stack deploy`, beside the same stack without its relative mounts, on one node.
# BENCH_ROUNDS replaces the 5 rounds. It fails if the ratio of the medians is above 1.2 for the project of 200 files.
set -euo pipefail
scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
work=$(mktemp -d "${TMPDIR:-/tmp}/swarm-bench-XXXXXX")
export CLUSTER_NAME=bpf$$ CLUSTER_DIR=$work/cluster
trap '"$scripts/cluster" down; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
rounds=${BENCH_ROUNDS:-5} revisions=5
# A deployment takes some milliseconds, so a round is the mean of this many.
repeats=10

die() { echo "bench: $*" >&2; exit 1; }
api() { curl -sSf --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" "http://engine$1"; }
# fill FOLDER COUNT: writes that many text files into subfolders. Their sizes have a median of 2 KiB and a long tail.
fill() {
  python3 - "$@" <<'PYTHON'
import pathlib, random, sys
random.seed(sys.argv[1])
words = ["".join(random.choices("etaoinshrdlucm_", k=random.randint(2, 12))) for _ in range(3000)]
for number in range(int(sys.argv[2])):
    path = pathlib.Path(sys.argv[1], f"part{number % 5}", f"file{number}.txt")
    path.parent.mkdir(parents=True, exist_ok=True)
    lines = int(random.lognormvariate(3.5, 1.1)) + 1
    path.write_text("".join(" ".join(random.choices(words, k=8)) + "\n" for _ in range(lines)))
PYTHON
}
# write_stacks MOUNTS...: mounted.json has a service for each list of mounts, and plain.json the same without them.
write_stacks() {
  jq -n '{services: ($ARGS.positional | with_entries({key: "s\(.key)", value: {image: "busybox:latest",
    command: "sleep 1d", stop_signal: "SIGKILL", environment: {REVISION: "${REVISION}"}, volumes: (.value | split(" ")),
    deploy: {update_config: {monitor: "1ms"}}}}))}' --args "$@" >mounted.json
  jq 'del(.services[].volumes)' mounted.json >plain.json
}
# deploy KIND FLAG: deploys KIND.json of the current project.
deploy() {
  "$swarmctl" --host "$host" stack deploy "$2" --resolve-image never -c "$1.json" "${PWD##*/}-$1" >"$work/log" 2>&1 ||
    die "cannot deploy $1.json: $(tail -3 "$work/log")"
}
# sample KIND: notes the milliseconds of one deployment.
sample() {
  local from=$EPOCHREALTIME count
  for ((count = 0; count < repeats; count++)); do deploy "$1" --detach; done
  awk "BEGIN { print ($EPOCHREALTIME - $from) * 1000 / $repeats }" >>"$work/${PWD##*/}-$1"
}
median() { sort -g "$1" | awk '{ a[NR] = $1 } END { printf "%.1f", (a[int((NR + 1) / 2)] + a[int(NR / 2) + 1]) / 2 }'; }
tasks() { api /tasks | jq -c 'map(select(.DesiredState == "running").ID) | sort'; }
# measure TITLE FILE...: each earlier revision edits these files of the current project. It prints a row, and sets `ratio`.
measure() {
  local round before plain mounted size
  git init -q
  for REVISION in $(seq $revisions); do
    export REVISION
    echo "revision $REVISION" | tee -a "${@:2}" >/dev/null
    git add . && git -c user.name=bench -c user.email=bench@example.com commit -qm "revision $REVISION"
    deploy plain --wait
    deploy mounted --wait
  done
  api /services | jq -e --arg name "${PWD##*/}-mounted_" 'map(.Spec | select(.Name | startswith($name)))
    | all(.TaskTemplate.ContainerSpec | .Configs != null and .Mounts == null)' >/dev/null || die "the files were not sent"
  before=$(tasks)
  for round in $(seq "$rounds"); do
    if ((round % 2)); then sample plain; sample mounted; else sample mounted; sample plain; fi
  done
  [ "$(tasks)" = "$before" ] || die "an unchanged project has replaced a task"
  plain=$(median "$work/${PWD##*/}-plain") mounted=$(median "$work/${PWD##*/}-mounted")
  ratio=$(awk "BEGIN { printf \"%.2f\", $mounted / $plain }") size=$(git ls-files -z ':!*.json' | xargs -0 cat | wc -c)
  echo "$1, $((size / 1024)) KiB: $mounted ms, and $plain ms without the mounts: ratio $ratio"
  # The next project gets an empty swarm.
  "$swarmctl" --host "$host" stack rm --wait "${PWD##*/}"-{plain,mounted} >/dev/null
}

"$scripts/cluster" up 1 >/dev/null
host=$("$scripts/cluster" sock 1)
# The time must not include the start of Scripts/cluster.
swarmctl=$(dirname "$(readlink "/proc/$(<"$CLUSTER_DIR/n1/swarmd.pid")/exe")")/swarmctl
echo "$swarmctl, $(nproc) cores, load $(cut -d' ' -f1 /proc/loadavg), $rounds rounds, $revisions revisions"

mkdir "$work/small" && cd "$work/small"
fill conf 3
write_stacks ./conf/part{0/file0,1/file1,2/file2}.txt:/etc/app.conf
measure "3 single files" conf/*/*

mkdir "$work/large" && cd "$work/large"
fill src 100; fill public 60; fill conf 10; fill provisioning 30
write_stacks ./src:/app "./public:/srv:ro ./conf:/etc/web:ro" ./provisioning:/etc/provisioning
measure "200 files in 4 folders" {src,public,conf,provisioning}/part0/file0.txt
awk "BEGIN { exit ($ratio > 1.2) }" || die "200 unchanged files add more than a fifth"
