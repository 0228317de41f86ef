#!/usr/bin/env bash
# What the admission of a digest that the scanner knows adds to `service create`, on one node with real Trivy.
# Each round creates services without a policy and then with one. BENCH_ROUNDS replaces the 5 rounds.
# It fails if the median ratio of the command, which waits for its task, is above 1.1.
scenarios=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../Tests/ClusterTests/Scenarios" && pwd)
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$scenarios/common.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/scanner/setup.sh
source "$scenarios/scanner/setup.sh"
trap 'stop_servers; finish' EXIT

median() { sort -g | awk '{ a[NR] = $1 } END { printf "%.4f", (a[int((NR + 1) / 2)] + a[int(NR / 2) + 1]) / 2 }'; }
# creates COUNT FLAGS...: prints the median seconds.
creates() {
  local from
  for _ in $(seq "$1"); do
    from=$EPOCHREALTIME
    ctl service create --quiet --name web "${@:2}" fixed >/dev/null
    awk "BEGIN { print $EPOCHREALTIME - $from }"
    ctl service rm web >/dev/null
  done | median
}

cluster up 1 >/dev/null
prepare_scanner
deploy_scanner || fail "$(cat "$work/deploy.log")"
import_debian 1 base:1 3.0.2-1
mkdir "$work/context"
printf 'FROM base:1\nENV A=1\n' >"$work/context/Dockerfile"
ctl build -q -t fixed "$work/context" >/dev/null
use_scanner enforce
echo "the first admission: $(creates 1 --replicas 0 --detach) s"
for round in $(seq "${BENCH_ROUNDS:-5}"); do
  ctl policy image rm >/dev/null
  plain=("$(creates 1)" "$(creates 30 --replicas 0 --detach)")
  use_scanner enforce
  scanned=("$(creates 1)" "$(creates 30 --replicas 0 --detach)")
  echo "round $round: ${plain[0]} s and with the scanner ${scanned[0]} s; detached ${plain[1]} s and ${scanned[1]} s"
  echo "${plain[*]} ${scanned[*]}" >>"$work/samples"
done
ratio=$(awk '{ print $3 / $1 }' "$work/samples" | median)
echo "median ratio: $ratio (at most 1.1), detached $(awk '{ print $4 / $2 }' "$work/samples" | median)"
ctl stats --no-stream --format '{{.Name}} {{.MemUsage}}' | grep ^scanner_
awk "BEGIN { exit ($ratio > 1.1) }" || fail "the admission adds more than a tenth"
