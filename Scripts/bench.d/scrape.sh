# shellcheck shell=bash disable=SC2154
# The cost of one scrape of a node with 200 containers; BENCH_TASKS replaces the 200. Sourced by Scripts/bench.

scrape_tasks=${BENCH_TASKS:-200}
scrape_address=127.0.0.1:9323

# scrape_page [CURL-ARGS...]
scrape_page() { in_engine ours curl -sS -f -m 60 "$@" "http://$scrape_address/metrics"; }
scrape_has() { [ "$(scrape_page | grep -c '^container_last_seen{id="/docker/')" = "$1" ]; }
scrape_restart() {
  local pid
  pid=$(pid_of ours)
  kill "$pid"
  wait_for 60 "swarmd to stop" test ! -e "/proc/$pid/exe"
  SWARMD_METRICS_ADDR=$1 start_daemon ours
}
scrape_runs() {
  api ours GET '/services?status=true' |
    jq -e --argjson count "$1" '[.[] | select(.Spec.Name | startswith("scrape_")).ServiceStatus.RunningTasks] | add == $count'
}

measure_scrape() {
  local services=$(((scrape_tasks + 9) / 10)) number replicas pid cpu from scrapes=20
  scrape_restart "$scrape_address"
  wait_for 30 "the manager" scrape_page -o /dev/null
  # Services of ten tasks, with limits and a stack's labels, so that each container has all series.
  for number in $(seq "$services"); do
    replicas=$((number < services ? 10 : scrape_tasks - 10 * (services - 1)))
    demand ours /services/create "$(jq -n --arg name "scrape_$number" --argjson replicas "$replicas" '
      {"com.docker.stack.namespace": "scrape"} as $labels | {Name: $name, Labels: $labels,
        Mode: {Replicated: {Replicas: $replicas}},
        TaskTemplate: {Networks: [{Target: "bench"}], Resources: {Limits: {NanoCPUs: 500000000, MemoryBytes: 67108864}},
          ContainerSpec: {Image: "busybox:latest", Args: ["sleep", "100000"], StopGracePeriod: 1, Labels: $labels}}}')"
  done
  wait_for 600 "$scrape_tasks tasks" scrape_runs "$scrape_tasks"
  scrape_has "$scrape_tasks" || die "the metrics lack some of the $scrape_tasks containers"

  pid=$(pid_of ours)
  for _ in 1 2 3 4 5; do
    cpu=$(process_cpu "$pid") from=$(now_us)
    for _ in $(seq "$scrapes"); do scrape_page -o /dev/null; done
    sample scrape-time ours "$((($(now_us) - from) / scrapes / 1000))"
    sample scrape-cpu ours "$((($(process_cpu "$pid") - cpu) / scrapes / 1000))"
  done
  sample scrape-size ours "$(($(scrape_page | wc -c) / 1024))"
  sample scrape-series ours "$(scrape_page | grep -cv '^#')"
  own_row "scrape of $scrape_tasks containers: daemon's CPU" ms scrape-cpu at-most 100
  own_row "  time, with the client's start" ms scrape-time
  own_row "  size" KiB scrape-size
  own_row "  series" count scrape-series

  for number in $(seq "$services"); do api ours DELETE "/services/scrape_$number" >/dev/null; done
  wait_for 600 "the containers' series to disappear" scrape_has 0
  scrape_restart ""
}
