# monitoring.md and dashboard.md: the monitoring stack with this machine's Prometheus, a signed webhook and a link.
# shellcheck shell=bash disable=SC2154
observe=$parts/../observe.d hooks=$(mktemp -d "$CLUSTER_DIR/webhooks-XXXXXX")
export PROMETHEUS_CONFIG=$hooks/prometheus.yml LOADER_DIRECTORY=/lib64
[ -d $LOADER_DIRECTORY ] || LOADER_DIRECTORY=/lib
sed 's/_interval: 15s/_interval: 2s/' "$root/Compose/monitoring/prometheus.yml" >"$PROMETHEUS_CONFIG"
stand_in "-c stack.yml" "-c stack.yml -c $observe/metrics/stand-ins.yml"
stand_in https://example.com/hook http://198.18.0.200:9094/
stand_in https://hooks.example.com http://198.18.0.200:8099
stand_in /etc/swarmd/webhook.secret "$hooks/secret"
serve_in_background client "$(test_python -c 'import sys; print(sys.executable)')" -B "$observe/webhook_receiver.py" "$hooks"
trap stop_servers EXIT

# apply_settings FILE NODE...
apply_settings() {
  for node in "${@:2}"; do DAEMON_WRAP="env $(xargs <"$example_home/$1")" restart "$node"; done
  await_healthy
}
# The receiver adds `id`, `from` and `status` to each body.
await_event() {
  # shellcheck disable=SC2016
  eventually 30 "a signed event with the page's fields" jq -se --slurpfile shown "$example_home/event.json" '
    def shape: [.type, .data.attributes, ([paths] | sort)];
    any(.status == 204 and (del(.id, .from, .status) | shape) == ($shown[0] | shape))' "$hooks/requests.json"
}
is_scraped() {
  cluster run 1 curl -s 127.0.0.1:9090/api/v1/query -d 'query=up{job="tasks"}' |
    jq -e '.data.result | map([.metric.service, .value[1]]) == [["monitoring_alertmanager", "1"]]'
}
await_scrape() { eventually 90 "the labelled service is scraped" is_scraped; }
run_examples monitoring.md
run_examples dashboard.md
stop_servers
cluster down >/dev/null
start_managers
