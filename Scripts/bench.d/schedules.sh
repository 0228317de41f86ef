# The CPU of a leader with 10,000 schedules that are not due. BENCH_SCHEDULES replaces that number.
# shellcheck shell=bash disable=SC2154 # Scripts/bench defines `here`.

measure_schedules() {
  local pid before count=${BENCH_SCHEDULES:-10000} seconds=${BENCH_IDLE_SECONDS:-60}
  in_engine ours python3 -B "$here/bench.d/schedules.py" "$(sock ours)" "$count" create || die "cannot create the jobs"
  sleep $((seconds / 4))
  pid=$(pid_of ours)
  before=$(process_cpu "$pid")
  sleep "$seconds"
  sample schedules-cpu ours "$(awk "BEGIN { print ($(process_cpu "$pid") - $before) / $seconds / 10000 }")"
  in_engine ours python3 -B "$here/bench.d/schedules.py" "$(sock ours)" "$count" remove || die "cannot remove the jobs"
  row "idle with $count schedules: CPU" "% of a core" "$(median schedules-cpu ours)" - - at-most 1
}
