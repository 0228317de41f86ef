# Adds and removes a fourth node, loses the quorum and then all managers, and restores a backup.
# shellcheck shell=bash
has_one_manager() {
  [ "$(ctl node ls --filter role=manager --format '{{.Hostname}} {{.ManagerStatus}}')" = "node1 Leader" ]
}
await_only_manager() { eventually 90 "node 1 is the only manager" has_one_manager; }
start_report() { ctl service create --quiet --name report --constraint node.hostname==node4 --init busybox sleep 1d; }
cluster add 4
create db --replicas 0 busybox:latest
stand_in SWMTKN-1-… "$(ctl swarm join-token --quiet worker)"
run_examples operations.md
cluster down
start_managers
