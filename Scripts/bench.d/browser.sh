# shellcheck shell=bash
# The dashboard in headless Chromium with 1,000 tasks: `Scripts/bench browser`. Starts a cluster of one node, and runs
# browser.py on it. BENCH_TASKS replaces the 1,000, and BENCH_ROUNDS the 5 rounds.
measure_browser() (
  scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
  command -v chromedriver >/dev/null || die "chromedriver is missing: run Scripts/install-dependencies"
  work=$(mktemp -d "${TMPDIR:-/tmp}/swarm-bench-XXXXXX")
  export CLUSTER_NAME=bbr$$ CLUSTER_DIR=$work/cluster DAEMON_ARGS="--dashboard-addr 127.0.0.1:9000"
  export DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1
  trap '"$scripts/cluster" down; rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM
  "$scripts/cluster" up 1 >/dev/null
  browser_stack "${BENCH_TASKS:-1000}" >"$work/stack.json"
  "$scripts/cluster" ctl 1 stack deploy --detach --resolve-image never -c "$work/stack.json" big >"$work/log" 2>&1 ||
    die "cannot deploy the stack: $(tail -3 "$work/log")"
  link=$("$scripts/cluster" ctl 1 dashboard --quiet)
  "$scripts/cluster" run 1 python3 -B "$scripts/bench.d/browser.py" "$link" "${BENCH_ROUNDS:-5}" "${BENCH_TASKS:-1000}"
)

# browser_stack TASKS: 100 services. Ten share the tasks, which no node may run, and one more task runs with a volume.
browser_stack() {
  jq -n --argjson tasks "$1" '
    {image: "busybox:latest", command: ["sh", "-c", "seq 1000; exec sleep 1000000"], environment: {A: "b"}} as $base
    | def services($prefix; $count; $replicas): [range($count) | {"\($prefix)\(.)": ($base + {deploy: {
        replicas: $replicas, placement: {constraints: ["node.labels.absent==1"]},
        labels: {"traefik.enable": "true", "traefik.http.routers.\($prefix)\(.).rule": "Host(`\($prefix)\(.).test`)"}
      }})}] | add;
    {
      services: (services("full"; 10; $tasks / 10 | ceil) + services("empty"; 89; 0)
        + {db: ($base + {volumes: ["data:/data"]})}),
      networks: {default: {ipam: {config: [{subnet: "10.99.0.0/16"}]}}}, volumes: {data: {}}
    }'
}
