# shellcheck shell=bash disable=SC2154
# The CPU of one health check of busybox's httpd: by wget, by health.http and by health.tcp. Sourced by Scripts/bench.
# It covers swarmd, containerd, the shims, the runtime and the tasks, less what they use without checks.

health_tasks=20 health_seconds=4

health_cpu() { echo $(($(group_cpu ours) + $(group_cpu ours-tasks))); }
health_count() { scrape_page | awk '$1 == "engine_daemon_health_checks_total" { n = $2 } END { print n + 0 }'; }
health_service() {
  jq -n --arg kind "$1" --argjson replicas "$health_tasks" '{
    Name: "checked", Mode: {Replicated: {Replicas: $replicas}},
    Labels: {http: {"com.swarmd.health.http": "80/group"}, tcp: {"com.swarmd.health.tcp": "80"}}[$kind],
    TaskTemplate: {Networks: [{Target: "bench"}], ContainerSpec: {
      Image: "busybox:latest", Args: ["httpd", "-f", "-h", "/etc"], StopSignal: "SIGKILL",
      Healthcheck: {Interval: 1000000000, Test: {exec: ["CMD", "wget", "-qO-", "http://127.0.0.1/group"]}[$kind]}}}}'
}

measure_health() {
  local kind cpu count ratio
  scrape_restart "$scrape_address"
  wait_for 30 "the manager" scrape_page -o /dev/null
  for kind in none exec http tcp; do
    demand ours /services/create "$(health_service "$kind")"
    await ours checked "$health_tasks" 120 0.5
    # The work of the starts must be over.
    sleep 3
    for _ in 1 2 3; do
      count=$(health_count) cpu=$(health_cpu)
      sleep "$health_seconds"
      cpu=$(($(health_cpu) - cpu)) count=$(($(health_count) - count))
      [ "$kind" = none ] || cpu=$(((cpu - $(median health-none ours)) / count))
      sample "health-$kind" ours "$cpu"
    done
    remove ours checked
  done
  own_row "CPU of a health check by command" us health-exec
  for kind in http tcp; do
    own_row "  by health.$kind" us "health-$kind"
    ratio=$(awk -v a="$(median "health-$kind" ours)" -v b="$(median health-exec ours)" 'BEGIN { print a / b }')
    row "    against the command" ratio "$ratio" - - at-most 0.1
  done
  scrape_restart ""
}
