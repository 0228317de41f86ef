# shellcheck shell=bash
# The cost of one endpoint change with 5,000 services against 10: `Scripts/bench endpoints`. Starts two clusters of a
# manager and a worker, and runs endpoints.py on them. BENCH_SERVICES replaces the 5,000, and BENCH_ROUNDS the 5 rounds.
measure_endpoints() (
  scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
  export DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1
  work=$(mktemp -d "${TMPDIR:-/tmp}/swarm-bench-XXXXXX")
  cluster() { CLUSTER_NAME=bep$1 CLUSTER_DIR=$work/$1 "$scripts/cluster" "${@:2}"; }
  trap 'cluster a down; cluster b down; rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM
  for name in a b; do cluster "$name" up 2 --managers 1 >/dev/null; done
  python3 -B "$scripts/bench.d/endpoints.py" "$work/a" "$work/b" "${BENCH_SERVICES:-5000}" "${BENCH_ROUNDS:-5}"
)
