# security.md: encrypted networks, autolock, the CIS checks and the removal of a manager.
# shellcheck shell=bash
restart_locked() {
  at_prompt node2 "KEY=$(ctl swarm unlock-key --quiet)"
  eventually 30 "node 2 encrypts its keys" grep -q 'SEALED KEYS' "$CLUSTER_DIR/n2/data/swarm/certificates/swarm-node.pem"
  restart 2
}
run_examples security.md
cluster down >/dev/null
start_managers
