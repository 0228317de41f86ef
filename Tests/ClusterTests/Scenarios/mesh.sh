#!/usr/bin/env bash
# Sidecars, identities and the mesh, on a manager and a worker.
# Every node serves metrics on port 9323.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
export DAEMON_ARGS="--metrics-addr 0.0.0.0:9323"
start_managers() { cluster up 2 >/dev/null; }
run_parts mesh.d 2
