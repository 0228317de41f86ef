# shellcheck shell=bash disable=SC2154
# One full node: the cost of a task as the node fills, and the node's stated capacity. Sourced by Scripts/bench.

scale_tasks=${BENCH_TASKS:-500}

# Runs full_node.py in the engine's network namespace, and appends its samples.
full_node() {
  nsenter --net=/run/netns/bench-ours python3 -B "$here/bench.d/full_node.py" "$1" \
    --socket "$(sock ours)" --pid "$(pid_of ours)" --tasks "$scale_tasks" >>"$raw" || {
    tail -n 20 "$dir/ours/log" >&2
    die "$1 failed"
  }
}
own_row() { row "$1" "$2" "$(median "$3" ours)" - - "${4:-less}" "${5:-0}"; }

measure_scale() {
  full_node scale
  own_row "daemon's CPU a task, first 25" ms scale-cpu-first
  own_row "  last 25 of $scale_tasks" ms scale-cpu-last
  own_row "  last against first" ratio scale-cpu-ratio at-most 1.25
  own_row "anonymous memory, 10 tasks" MiB scale-anon-10 at-most 25
  own_row "  file-backed" MiB scale-file-10
  own_row "anonymous memory, $scale_tasks tasks" MiB scale-anon-full at-most 100
  own_row "  file-backed" MiB scale-file-full
  # The capacity trial reuses the tasks, which take most of its time to start.
  [[ " ${metrics[*]} " == *" scale capacity "* ]] || full_node remove
}

measure_capacity() {
  full_node capacity
  local pid from
  pid=$(pid_of ours) from=$(now_us)
  kill "$pid"
  wait_for 60 "swarmd to stop" test ! -e "/proc/$pid/exe"
  start_daemon ours
  sample capacity-restart ours "$((($(now_us) - from) / 1000))"
  full_node verify
  own_row "full node: anonymous memory" MiB capacity-anon
  own_row "  of it, for each API client" KiB capacity-client
  own_row "  open descriptors" count capacity-descriptors
  own_row "  restart until the API answers" ms capacity-restart
  [ "${metrics[-1]}" = capacity ] || full_node remove
}
