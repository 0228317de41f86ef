#!/usr/bin/env bash
# Volumes that follow their task, with backups and restores, on three managers. Every node serves metrics on port 9323.
# `Scripts/trials volume-moves` adds crashes during moves, and SQLite.
# CI leaves out the parts in database.d/slow. Run them with PARTS="slow/guide slow/healing slow/redis slow/tunnels".
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/lib/volumes.sh
source "$(dirname "$0")/lib/volumes.sh"
export DAEMON_ARGS="--metrics-addr 0.0.0.0:9323 --dashboard-addr 0.0.0.0:9000"
run_parts database.d 3
