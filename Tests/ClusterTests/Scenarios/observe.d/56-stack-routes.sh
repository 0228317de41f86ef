# The routes that deploy stacks, as a limited deployer uses them, against the command line. Sourced by observe.sh.
# shellcheck disable=SC2154
mkdir "$CLUSTER_DIR/upload"
PYTHONPATH=$root/Scripts/bench.d python3 -B "$parts/stack_routes.py" "$SWARM_BIN/swarmctl" \
  "$CLUSTER_DIR/n$(follower)/swarmd.sock" "$CLUSTER_DIR/upload" || fail "the routes of stacks"
