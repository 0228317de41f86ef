# The cost of metrics and dashboards: for an idle daemon, and for commits. Sourced by Scripts/bench.
# shellcheck shell=bash disable=SC2154 # Scripts/bench defines `here` and `raw`.

measure_dashboard() {
  local pid before size seconds=${BENCH_IDLE_SECONDS:-30}
  pid=$(pid_of ours)
  kill "$pid"
  wait_for 30 "swarmd to stop" test ! -e "/proc/$pid/fd/1"
  SWARMD_DASHBOARD_ADDR=127.0.0.1:9000 SWARMD_METRICS_ADDR=127.0.0.1:9323 start_daemon ours
  create ours idle 10 >/dev/null
  await ours idle 10 90 0.1
  sleep $((seconds / 2))
  pid=$(pid_of ours)
  before=$(process_cpu "$pid")
  sleep "$seconds"
  sample dashboard-idle-cpu ours "$(awk "BEGIN { print ($(process_cpu "$pid") - $before) / $seconds / 10000 }")"
  sample dashboard-idle-anon ours "$(memory_mib "$pid" RssAnon)"

  in_engine ours python3 -B "$here/bench.d/dashboard.py" "$(sock ours)" "${BENCH_DASHBOARDS:-50}" \
    "${BENCH_TASKS:-1000}" "${BENCH_ROUNDS:-5}" | awk '{ print "dashboard-" $1 ",ours," $2 }' >>"$raw" ||
    die "the commits beside dashboards failed"
  remove ours idle

  row "idle with a dashboard, 10 tasks: anonymous memory" MiB "$(median dashboard-idle-anon ours)" - - at-most 30
  row "  CPU" "% of a core" "$(median dashboard-idle-cpu ours)" - - at-most 1
  for size in small large; do
    row "commit, $size swarm" "µs mean" "$(median dashboard-$size-without ours)" - - less 0
    row "  with dashboards and a scraper" "µs mean" "$(median dashboard-$size-with ours)" - - less 0
    row "  with against without" "ratio p50" "$(median dashboard-$size-ratio ours)" - - at-most 1.10
  done
  row "watch: first snapshot" "ms p50" "$(median dashboard-snapshot ours)" - - less 0
  row "watch: from a request to its line" "ms p50" "$(median dashboard-change ours)" - - at-most 500
}
