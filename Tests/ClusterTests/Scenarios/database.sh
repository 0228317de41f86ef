#!/usr/bin/env bash
# Volumes that follow their task, with backups and restores, on three managers. Every node serves metrics on port 9323.
# `Scripts/trials volume-moves` adds crashes during moves, and SQLite.
# A run by hand leaves out the parts in database.d/slow, unless PARTS names them, as in PARTS=slow/redis.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/lib/volumes.sh
source "$(dirname "$0")/lib/volumes.sh"
export DAEMON_ARGS="--metrics-addr 0.0.0.0:9323 --dashboard-addr 0.0.0.0:9000"
run_parts database.d 3
