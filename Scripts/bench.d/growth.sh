#!/usr/bin/env bash
# `Scripts/bench growth [ROW...]` grows each list of growth.txt to its usual size, to ten times that, and to its limit.
# On one node, a deployer of one stack plans it, creates it, lists, explains, plans an update, and scrapes the metrics.
# It fails if ten times the input costs over 15 times the CPU, or a request over 16 MiB plus eight times its size.
set -euo pipefail
scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
work=$(mktemp -d "${TMPDIR:-/tmp}/swarm-bench-XXXXXX")
export CLUSTER_NAME=bgr$$ CLUSTER_DIR=$work/cluster DAEMON_ARGS="--metrics-addr 127.0.0.1:9323"
trap '"$scripts/cluster" down; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
"$scripts/cluster" up 1 >/dev/null
"$scripts/cluster" run 1 python3 -B "$scripts/bench.d/growth.py" "$CLUSTER_DIR/n1/swarmd.sock" \
  "$(cat "$CLUSTER_DIR/n1/swarmd.pid")" "$@"
