# The examples of health.md.
# shellcheck shell=bash
# The review of routes needs the edge's service, but no running Traefik.
add_edge() { ctl edge enable --detach --no-resolve-image --image busybox:latest --acme-directory none >/dev/null; }
run_examples health.md
# A swarm keeps the settings of a disabled edge.
cluster down >/dev/null
start_managers
