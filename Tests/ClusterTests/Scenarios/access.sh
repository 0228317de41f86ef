#!/usr/bin/env bash
# Who may do what, on three managers and a worker. Each part leaves all four nodes up, and may leave services.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
run_parts access.d 4 true
