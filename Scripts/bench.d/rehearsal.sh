#!/usr/bin/env bash
# A rehearsal's share of the time that an update of 20 services takes, on one node with 1,000 other tasks. Those are
# pending, so every run of the planner looks at them. BENCH_TASKS replaces the 1,000, and BENCH_ROUNDS the 3 rounds.
# It fails if the median share of `stack deploy --wait` is above a tenth.
set -euo pipefail
scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
work=$(mktemp -d "${TMPDIR:-/tmp}/swarm-bench-XXXXXX")
export CLUSTER_NAME=brh$$ CLUSTER_DIR=$work/cluster
trap '"$scripts/cluster" down; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
tasks=${BENCH_TASKS:-1000} rounds=${BENCH_ROUNDS:-3}

die() { echo "bench: $*" >&2; exit 1; }
api() { curl -sSf --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" "${@:2}" "http://engine$1"; }
# stack COUNT SERVICE: a stack file with that many copies of the service.
stack() {
  jq -n --argjson count "$1" --argjson own "$2" '
    {image: "busybox:latest", command: ["sleep", "1000000"], stop_signal: "SIGKILL"} as $base
    | {services: ([range($count) | {"s\(.)": ($base + $own)}] | add)}'
}
# deploy NAME FLAG: prints the seconds that it took.
deploy() {
  local from=$EPOCHREALTIME
  "$scripts/cluster" ctl 1 stack deploy "$2" --resolve-image never -c "$work/$1.json" "$1" >"$work/log" 2>&1 ||
    die "cannot deploy $1: $(tail -3 "$work/log")"
  awk "BEGIN { print $EPOCHREALTIME - $from }"
}
change() { stack 20 "{\"environment\": {\"VERSION\": \"$1\"}}" >"$work/app.json"; }
# Rehearses a restart of the 20 services, and prints the seconds that it took.
rehearse() {
  api /services | jq '{Steps: [.[].Spec | select(.Name | startswith("app_")) | .TaskTemplate.ForceUpdate += 1
    | {service: {spec: .}}]}' >"$work/request"
  api /swarmd/rehearsal -H 'Content-Type: application/json' --data-binary "@$work/request" -o "$work/report" -w '%{time_total}'
  jq -e '.Incomplete == null and ([.Findings[] | select(.Severity != "refusal") | .Services[]] | unique | length) >= 20' \
    "$work/report" >/dev/null || die "the rehearsal did not play all 20 services: $(head -c 500 "$work/report")"
}
median() { sort -g | awk '{ a[NR] = $1 } END { printf "%.3f", (a[int((NR + 1) / 2)] + a[int(NR / 2) + 1]) / 2 }'; }

"$scripts/cluster" up 1 >/dev/null
stack 10 "{\"deploy\": {\"replicas\": $((tasks / 10)), \"placement\": {\"constraints\": [\"node.labels.absent==1\"]}}}" |
  jq '.networks.default.ipam.config = [{subnet: "10.99.0.0/16"}]' >"$work/crowd.json"
deploy crowd --detach >/dev/null
change first
deploy app --wait >/dev/null
echo "the swarm has $(api /tasks | jq length) tasks"
for round in $(seq "$rounds"); do
  rehearsal=$(rehearse)
  change "waited-$round"
  waited=$(deploy app --wait)
  change "detached-$round"
  detached=$(deploy app --detach)
  deploy app --wait >/dev/null
  echo "round $round: rehearsal $rehearsal s, deployment with --wait $waited s, detached $detached s"
  echo "$rehearsal $waited $detached" >>"$work/samples"
done
share=$(awk '{ print $1 / $2 }' "$work/samples" | median)
echo "median share of a deployment: $share with --wait (at most 0.1), $(awk '{ print $1 / $3 }' "$work/samples" | median) detached"
awk "BEGIN { exit ($share > 0.1) }" || die "the rehearsal takes more than a tenth"
