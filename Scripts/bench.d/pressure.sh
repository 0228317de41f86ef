#!/usr/bin/env bash
# What watching for pressure costs an idle daemon on a small server: 1 GB of memory, a disk of 2 GB, and five tasks.
# The floor is a daemon without the watch, in the same windows: FLOOR_BIN has programs of commit b8ea5960, built like
# those of SWARM_BIN.
floor=${FLOOR_BIN:?needs the directory of the programs to compare with}
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
ON_DISK=1 && source "$(dirname "$0")/../../Tests/ClusterTests/Scenarios/common.sh"
# shellcheck source=Scripts/bench.d/listeners.sh
source "$root/Scripts/bench.d/listeners.sh"
export NODE_DISK=2G NODE_MEMORY=1G
cluster up 1 >/dev/null
SWARM_BIN=$floor cluster add 2
cluster ctl 2 swarm init --advertise-addr 198.18.0.12 >/dev/null
for node in 1 2; do
  cluster ctl $node service create --quiet --no-resolve-image --replicas 5 busybox:latest sleep 9999 >/dev/null
done
sleep 10
percent() { idle_percent "$(<"$CLUSTER_DIR/n$1/swarmd.pid")" 30; }
echo "% of a core: with the watch, without, difference (goal: 0.1), ratio"
for _ in $(seq "${BENCH_ROUNDS:-5}"); do
  paste <(percent 1) <(percent 2) | awk '{ printf "%.3f  %.3f  %.3f  %.2f\n", $1, $2, $1 - $2, $1 / $2 }'
done
