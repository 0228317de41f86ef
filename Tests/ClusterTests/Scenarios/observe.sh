#!/usr/bin/env bash
# Seeing and running the cluster, on three managers and a worker.
# Every node serves metrics on port 9323. The kernel counts a container's writes only on a disk.
export ON_DISK=1
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
export DAEMON_ARGS="--metrics-addr 0.0.0.0:9323"
run_parts observe.d 4
