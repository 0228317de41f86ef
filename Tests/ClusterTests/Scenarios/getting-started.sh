# Runs the README's example and the first steps of "Getting started" on one node, and compares their output.
# shellcheck shell=bash
export ON_DISK=1
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"

# This stands in for Scripts/quickstart: a swarm of one node that has the image busybox:latest.
cluster up 1 >/dev/null
cluster add 2
run_examples ../../README.md
run_examples getting-started.md
