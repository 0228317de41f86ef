# Plays the list `moving` of workloads.sh side by side on two workers, which are drained in turn. Then one is lost.
# shellcheck shell=bash disable=SC2034,SC2154  # `workloads` and the workloads share these variables
moving_success="placed: yes, updated: yes, without node 3: yes, without node 2: yes, after a loss: yes, failed tasks: 0"

# on_node NODE CMD...: CMD with the node's own mounts and network.
on_node() { nsenter -t "$(<"$work/$engine/n$1/holder.pid")" -m -n -- "${@:2}"; }
# A node has its own disk at $work/disk, the shared folder at $work/share, and Docker's paths.
# rclone's FUSE mount stands in for NFS, which not every kernel has. It ends with the node.
equip() {
  local node=$work/$engine/n$1
  mkdir -p "$work"/{disk,share,"$engine-server"}
  on_node "$1" mount -t tmpfs tmpfs "$work/disk"
  on_node "$1" "$rclone" mount --config /dev/null --cache-dir "$node/rclone" --dir-cache-time 0 --allow-other --daemon \
    "$work/$engine-server" "$work/share"
  # The machine may have a real Docker's files.
  on_node "$1" mount -t tmpfs tmpfs /var/lib
  if [ "$engine" = docker ]; then
    on_node "$1" ln -s "$node/data" /var/lib/docker
    on_node "$1" ln -s "$node/swarmd.sock" /run/docker.sock
  fi
  on ctl "$1" volume create browsed >/dev/null
}
set_availability() { on ctl 1 node update --availability "$1" "node$2" >/dev/null; }

services() { on ctl 1 service ls --format '{{.Name}}' | grep -E "^$service(_|\$)"; }
# tasks FORMAT [FLAGS...]: those of the workload's services.
tasks() { local own; mapfile -t own < <(services); on ctl 1 service ps --no-trunc --format "$@" "${own[@]}"; }
wanted_tasks() { tasks "$1" --filter desired-state=running; }
# entrances NODE: prints ADDRESS PORT for each way to the workload. The routing mesh is entered at that node.
entrances() {
  if [ "$mode" = ingress ]; then
    services | while read -r; do
      on ctl 1 service inspect "$REPLY" | jq -r --arg node "198.18.0.1$1" '.[0].Endpoint.Ports[]? | "\($node) \(.PublishedPort)"'
    done
  else
    wanted_tasks '{{.Node}} {{.Ports}}' | sed -nE 's/^node(.) [^>]*:([0-9]+)->.*/198.18.0.1\1 \2/p'
  fi
}
# is_settled NODE...: all tasks run, on as many of these nodes as they can fill, and they answer.
is_settled() {
  local count=${task_counts[$name]:-$#} running address port ways
  running=$(wanted_tasks '{{.Node}} {{.CurrentState}}' | sed -nE "s/^node([$*]) Running.*/\1/p")
  (($(wc -w <<<"$running") == count && $(sort -u <<<"$running" | wc -w) == (count < $# ? count : $#))) || return
  ways=$(entrances "$1") && [ -n "$ways" ] || return
  while read -r address port; do "${probes[$name]:-serves_page}" "$address" "$port" </dev/null || return; done <<<"$ways"
}
serves_page() { on client curl -fs -m 2 -o /dev/null "http://$1:$2/"; }
# settles STEP NODE...: adds to the workload's result whether it does so in time.
settles() {
  local end=$((SECONDS + wait_seconds))
  until is_settled "${@:2}"; do
    ((SECONDS < end)) || { printf '%s: no, ' "$1"; tasks '{{.Name}} {{.Node}} {{.CurrentState}} {{.Error}}' >&2; return 0; }
    sleep 1
  done
  printf '%s: yes, ' "$1"
}

place() { "$name" >&2; settles placed 2 3; }
update() {
  local one
  for one in $(services); do
    on ctl 1 service update --quiet --no-resolve-image --env-add VERSION=2 "$one" >&2 || { printf 'updated: no, '; return; }
  done
  settles updated 2 3
}
count_failures() { echo "failed tasks: $(tasks '{{.CurrentState}}' | grep -cE '^(Failed|Rejected)')"; }
# for_each_workload CMD...: runs it side by side for the caller's `names` and `modes`.
for_each_workload() {
  local name mode service
  for name in "${names[@]}"; do
    for mode in "${modes[@]}"; do
      service=$engine-$mode-${name//_/-}
      "$@" >>"$work/$service.end" 2>>"$work/$service.log" || true &
    done
  done
  wait
}

# play_moving NAME...: it needs the caller's `modes`, and no cluster.
play_moving() {
  local names=("$@") node
  on up 3 --managers 1 >/dev/null
  set_availability drain 1
  for node in 2 3; do equip $node; done
  [[ " $* " != *" cache "* ]] || "$root/Scripts/trials.d/database-image" redis "$(on sock 2)" "$(on sock 3)"
  for_each_workload place
  for_each_workload update
  for node in 3 2; do
    set_availability drain $node
    for_each_workload settles "without node $node" $((5 - node))
    set_availability active $node
  done
  on kill 3
  for_each_workload settles "after a loss" 2
  for_each_workload count_failures
}
