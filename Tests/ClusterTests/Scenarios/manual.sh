#!/usr/bin/env bash
# Runs the examples of the guides on three managers, and compares the shape of their output with the pages.
# Every node serves metrics on port 9323.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
export DAEMON_ARGS="--metrics-addr 0.0.0.0:9323"
run_parts manual.d 3
