#!/usr/bin/env bash
# Nodes that run out of disk, memory and processes, and cloned nodes. Node 1 is a small manager, and node 2 a worker.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
export DAEMON_ARGS="--image-gc-min-age 1s"

join() { cluster ctl "$1" swarm join --token "$(ctl swarm join-token -q worker)" 198.18.0.11:2377 >/dev/null; }
start_managers() {
  NODE_DISK=256M NODE_INODES=20000 NODE_MEMORY=700M cluster up 1 >/dev/null
  cluster add 2
  join 2
  await_healthy
}
# on_small NAME [FLAGS...] IMAGE [COMMAND...]: a service on node 1 whose task runs once.
on_small() { create "$1" --constraint node.hostname==node1 --restart-condition none "${@:2}"; }
reasons() { api 1 "/tasks?filters=%7B%22service%22:%5B%22$1%22%5D%7D" | jq -r '.[].Status.Reason // empty' | sort -u | xargs; }
has_reasons() { [ "$(reasons "$1")" = "$2" ]; }
has_pressure() { [ "$(ctl node ls --filter name=node1 --format '{{.Pressure}}')" = "$1" ]; }
# says PATTERN CMD...: whatever its status.
says() { { "${@:2}" 2>&1 || true; } | finds -E -e "$1" || fail "no '$1' in: $("${@:2}" 2>&1)"; }
# build_step [FLAGS...] COMMAND: builds an image whose one step runs COMMAND.
build_step() {
  local folder
  folder=$(mktemp -d "$CLUSTER_DIR/step-XXXXXX")
  printf 'FROM busybox:latest\nRUN %s\n' "${!#}" >"$folder/Dockerfile"
  ctl build "${@:1:$#-1}" "$folder"
}
run_parts small.d 2
