# shellcheck shell=bash
# The dashboard in headless Chromium with 1,000 tasks: `Scripts/bench browser`. Starts a cluster of one node, and runs
# browser.py on it. BENCH_TASKS replaces the 1,000, and BENCH_ROUNDS the 5 rounds.
measure_browser() (
  scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
  command -v chromedriver >/dev/null || die "chromedriver is missing: run Scripts/install-dependencies"
  work=$(mktemp -d "${TMPDIR:-/tmp}/swarm-bench-XXXXXX")
  export CLUSTER_NAME=bbr$$ CLUSTER_DIR=$work/cluster DAEMON_ARGS="--dashboard-addr 127.0.0.1:9000"
  export DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1
  trap '"$scripts/cluster" down; rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM
  "$scripts/cluster" up 1 >/dev/null
  python3 -B "$scripts/bench.d/fill.py" "$CLUSTER_DIR/n1/swarmd.sock" 100 "${BENCH_TASKS:-1000}" 30 >/dev/null
  link=$("$scripts/cluster" ctl 1 dashboard --quiet)
  "$scripts/cluster" run 1 python3 -B "$scripts/bench.d/browser.py" "$link" "${BENCH_ROUNDS:-5}"
)
