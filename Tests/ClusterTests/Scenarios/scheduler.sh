#!/usr/bin/env bash
# Scheduled jobs, alerts, autoscaling and rebalancing, on three managers and a worker.
# Every node serves metrics on port 9323 and the API on 2376, and sends autoscaling queries to the outside client.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
export DAEMON_ARGS="--metrics-addr 0.0.0.0:9323 --prometheus-url http://198.18.0.200:9090"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=api -keyout "$scenario_dir/api.key" \
  -addext subjectAltName=IP:198.18.0.11,IP:198.18.0.12 -out "$scenario_dir/api.pem" 2>/dev/null
DAEMON_ARGS+=" --host tcp://0.0.0.0:2376 --tls --tlscert $scenario_dir/api.pem --tlskey $scenario_dir/api.key"
run_parts scheduler.d 4
