# shellcheck shell=bash disable=SC2154
# Each node's metrics, and Compose/monitoring with Debian's Prometheus and Alertmanager as its tasks.
shipped=$(template monitoring)
promtool test rules "$parts/metrics/rules-test.yml" >"$CLUSTER_DIR/rules.log" 2>&1 ||
  fail "the alert rules: $(cat "$CLUSTER_DIR/rules.log")"

page() { cluster client curl -sf -m 20 "http://198.18.0.1$1:9323/metrics"; }
# value NODE PATTERN: the sum of the series that match the extended regular expression; nothing if there is none.
value() { page "$1" | { grep -E "^$2" || true; } | awk '{ sum += $NF } END { if (NR) printf "%.0f\n", sum }'; }
equals() { [ "$(value "$1" "$2")" = "$3" ]; }
reaches() { local found; found=$(value "$1" "$2") && [ "${found:--1}" -ge "$3" ]; }
lacks() { local text; text=$(page "$1") && ! grep -q "$2" <<<"$text"; }
prometheus() { cluster client curl -sf -m 10 -G --data-urlencode "query=$1" http://198.18.0.11:9090/api/v1/query; }
answers() { [ "$(prometheus "$1" | jq -r '.data.result[0].value[1]')" = "$2" ]; }

# Only the intervals differ from the shipped configuration.
sed 's/_interval: 15s/_interval: 2s/' "$shipped/prometheus.yml" >"$CLUSTER_DIR/prometheus.yml"
loader=/lib64
[ -d $loader ] || loader=/lib
whole=$(ctl token create -q --role viewer prometheus)
ALERT_URL=http://198.18.0.200:9094/ ALERT_WAIT=1s PROMETHEUS_ADDRESS=198.18.0.0/24 LOADER_DIRECTORY=$loader \
  PROMETHEUS_CONFIG=$CLUSTER_DIR/prometheus.yml METRICS_TOKEN=$whole GRAFANA_PASSWORD=test \
  ctl stack deploy -c "$shipped/stack.yml" -c "$parts/metrics/stand-ins.yml" --resolve-image never monitoring >/dev/null

ctl network create -d overlay watched >/dev/null
stack=(--label com.docker.stack.namespace=watched --container-label com.docker.stack.namespace=watched --network watched)
create watched_web "${stack[@]}" --constraint node.hostname==node2 --limit-cpu 0.5 --limit-memory 64M -p 8040:80 \
  --autoscale-max 1 --autoscale-connections 100 --autoscale-interval 1s \
  --container-label $'a.b=<b>"one"\\\n\e[31m' --container-label a_b=two --container-label $'bytes=\xff' \
  busybox:latest sh -c 'dd if=/dev/zero of=/file bs=64k count=16 conv=fsync; httpd -p 80 -h /www
    while :; do nslookup watched_web; sleep 1; done >/dev/null 2>&1'
create watched_hungry "${stack[@]}" --constraint node.hostname==node4 --limit-memory 16M --restart-delay 1ms \
  --restart-max-attempts 1 busybox:latest dd if=/dev/zero of=/dev/null bs=1000M count=1
# On no network of Prometheus, closed to all, and with another stack's name on its container.
asks=(--label com.docker.stack.namespace=other --constraint node.hostname==node4 --label prometheus.io/port=81)
# shellcheck disable=SC2016
create other_app "${asks[@]}" --container-label com.docker.stack.namespace=watched --network watched --allow-from none \
  busybox:latest sh -c 'printf "orders_total 7\nswarmd_raft_has_leader 0\n" >/tmp/metrics
    yes "# padding" | head -n 50000 >>/tmp/metrics; head -c 9000000 /dev/zero >/tmp/huge; httpd -f -p 81 -h /tmp'
create other_mute "${asks[@]}" busybox:latest sleep 1000

echo "tasks, containers and traffic"
eventually 60 "the failures on the worker" equals 4 'swarmd_task_failures_total\{service="watched_hungry"' 2
is "starts" 2 "$(value 4 'swarmd_task_starts_total\{service="watched_hungry",.*stack="watched"')"
is "restarts" 1 "$(value 4 'swarmd_task_restarts_total\{service="watched_hungry"')"
reaches 4 'swarmd_task_oom_kills_total\{service="watched_hungry"' 1 || fail "no OOM kill was counted"
eventually 60 "a running replica" equals 3 'swarmd_service_running_replicas\{service="watched_web"' 1
is "desired replicas" 1 "$(value 3 'swarmd_service_desired_replicas\{service="watched_hungry"')"

fetch() { cluster client curl -sf -m 5 -o /dev/null http://198.18.0.11:8040/; }
eventually 60 "the published port" fetch
accepted='swarmd_service_connections_total\{service="watched_web".*direction="in"'
before=$(value 2 "$accepted")
for _ in 1 2 3 4 5; do fetch; done
is "accepted connections" $((before + 5)) "$(value 2 "$accepted")"
reaches 2 'swarmd_service_transmit_bytes_total\{service="watched_web"' 1000 || fail "too few bytes were counted"
eventually 20 "DNS queries" reaches 2 'swarmd_dns_queries_total\{result="noerror",source="local"' 1
web="\\{id=\"/docker/$(cluster ctl 2 ps -q --no-trunc --filter name=watched_web)\",name=\"watched_web\\.1\\."
is "the memory limit" $((64 << 20)) "$(value 2 "container_spec_memory_limit_bytes$web")"
is "the CPU quota" 50000 "$(value 2 "container_spec_cpu_quota$web")"
reaches 2 "container_memory_working_set_bytes$web" 4096 || fail "the container uses no memory"
reaches 2 "container_fs_writes_bytes_total$web" $((1 << 20)) || fail "the container's writes were not counted"
is "followers" 2 "$(page "$(leader)" | grep -c '^swarmd_raft_follower_lag_entries')"
for node in 2 "$(leader)" 4; do
  page "$node" | grep -E '^(# [A-Z]+ )?swarmd_' | promtool check metrics || fail "promtool rejects the metrics of node $node"
done

echo "Prometheus finds every node"
eventually 90 "four nodes in Prometheus" answers 'sum(up{job="swarm"})' 4
eventually 20 "the label in Prometheus" answers 'count(container_last_seen{container_label_a_b="<b>\"one\"\\\n\x1b[31m"})' 1

echo "services that ask by label"
says() { cluster client curl -sf -m 10 http://198.18.0.11:9090/api/v1/targets | jq -r --arg name "$1" \
  '.data.activeTargets[] | select(.labels.service == $name) | .health + " " + .lastError' | finds "$2"; }
eventually 30 "a task's series" answers 'orders_total{stack="other",service="other_app",node="node4"}' 7
answers 'min(swarmd_raft_has_leader) + count(task_swarmd_raft_has_leader)' 2 || fail "a task's series passes for a node's"
eventually 20 "the reason for a closed port" says other_mute '^down .*connection refused'
ctl service update -d --label-add prometheus.io/port=http other_mute 2>&1 | finds "must be one port" || fail "no warning"
ctl service update -d --label-add prometheus.io/path=/huge other_app >/dev/null
eventually 20 "the limit of a page" says other_app '^down .*larger than 8 MiB'
ctl service update -d --label-rm prometheus.io/path other_app >/dev/null

echo "tokens"
with() { cluster client curl -s -m 20 ${2:+-H "Authorization: Bearer $2"} "${@:3}" "http://198.18.0.1$1:9323/metrics"; }
code() { with "$1" "$2" -o /dev/null -w '%{http_code}'; }
team=$(ctl token create -q --role viewer --stack watched team) rival=$(ctl token create -q --role viewer --stack other rival)
for node in 2 4; do
  is "foreign series on node $node" "" "$(with $node "$team" | grep -vE '^#|"watched_' || true)"
  with $node "$team" | finds '^swarmd_task_starts_total' || fail "node $node hides a stack's own series"
  with $node for-a-proxy | finds '^node_load1' || fail "node $node refuses a scraper with another system's token"
done
with 4 "$rival" | finds '^container_last_seen.*other_app' || fail "a worker hides a stack's own container"
ctl token rm team rival >/dev/null
is "a revoked token" 401 "$(code 4 "$team")"

echo "a killed node reaches the webhook"
cluster client python3 -B "$parts/metrics/check.py" webhook NodeDown node4 >"$CLUSTER_DIR/alert.json" &
webhook=$!
cluster kill 4
wait $webhook || fail "the alert did not arrive"
is "the alert" "Node node4 is down." "$(jq -r .annotations.summary "$CLUSTER_DIR/alert.json")"
eventually 20 "the lost task as a target that is down" answers 'max(up{service="other_app"})' 0
DAEMON_ARGS="$DAEMON_ARGS --metrics-require-token" cluster start 4 >/dev/null
eventually 60 "Prometheus' token" answers 'up{job="swarm",node="node4"}' 1
is "a node that requires a token" "401 401 200" "$(code 4 "") $(code 4 for-a-proxy) $(code 4 "$whole")"
restart 4

echo "dashboards"
# delivery.d/44-applications.sh has the series for requests.json.
rm "$shipped/dashboards/requests.json"
has_data() {
  cluster client python3 -B "$parts/metrics/check.py" dashboards http://198.18.0.11:9090 "$shipped/dashboards/*.json" \
    stack=watched service=watched_web node=node2
}
(eventually 40 "data for every query" has_data) || has_data

ctl stack rm monitoring >/dev/null
ctl service rm watched_web watched_hungry other_app other_mute >/dev/null
ctl token rm prometheus >/dev/null
for node in 1 2 4; do eventually 60 "the removed services' series to go from node $node" lacks "$node" watched_; done
eventually 30 "the network's removal" ctl network rm watched
