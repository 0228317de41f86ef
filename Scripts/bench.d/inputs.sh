#!/usr/bin/env bash
# `Scripts/bench inputs [ROW...]` expands stack files, Dockerfiles and archives in each way that input_table.py lists.
# It fails if ten times the input costs over 15 times the CPU, or a refusal over 2 s of CPU or 100 MiB.
set -euo pipefail
scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
work=$(mktemp -d "${TMPDIR:-/tmp}/swarm-bench-XXXXXX")
export CLUSTER_NAME=bin$$ CLUSTER_DIR=$work/cluster
trap '"$scripts/cluster" down; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
"$scripts/cluster" up 1 >/dev/null
daemon=$(cat "$CLUSTER_DIR/n1/swarmd.pid")
python3 -B "$scripts/bench.d/inputs.py" "$(dirname "$(readlink "/proc/$daemon/exe")")/swarmctl" \
  "$CLUSTER_DIR/n1/swarmd.sock" "$daemon" "$@"
