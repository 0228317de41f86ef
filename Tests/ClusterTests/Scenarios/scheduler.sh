#!/usr/bin/env bash
# Scheduled jobs, autoscaling and rebalancing, on three managers and a worker.
# Every node serves metrics on port 9323, and sends autoscaling queries to the outside client.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
export DAEMON_ARGS="--metrics-addr 0.0.0.0:9323 --prometheus-url http://198.18.0.200:9090"
run_parts scheduler.d 4
