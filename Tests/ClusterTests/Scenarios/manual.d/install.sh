# Starts a swarm on a new node. fleet.sh runs `node add` and `swarm upgrade`.
# shellcheck shell=bash
cluster down
cluster up 1 >/dev/null
ctl swarm leave --force >/dev/null
stand_in unix:///run/swarmd.sock "$(cluster sock 1)"
run_examples install.md
cluster down
start_managers
