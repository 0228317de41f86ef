# shellcheck shell=bash disable=SC2154
# Compose/autoscaled.yml under CPU load, and services that follow connections, memory and a Prometheus query.
files=(-c "$root/Compose/autoscaled.yml" -c "$parts/autoscaling/quick.yml" --resolve-image never)
quick=(--autoscale-max 3 --autoscale-interval 1s --autoscale-down-window 2s)
asked=$(follower) since=$(date +%s)
scaling() { api "$asked" "/swarmd/services/$1/autoscaling" | jq -r "$2"; }
shows() { [ "$(scaling "$1" "$2")" = "$3" ]; }
# await SERVICE JQ-FILTER EXPECTED
await() { (eventually 60 "$2 of $1 to be $3" shows "$@") || fail "$(scaling "$1" .)"; }
# outside CMD...: runs CMD on the client's host until `kill $!`.
outside() { "$root/Scripts/cluster" client "$@" & }
fetch() { cluster client curl -fsS -m 60 "http://198.18.0.11:8084/cgi-bin/$1"; }
serves() { [ "$(for _ in 1 2 3; do fetch 'wait?0'; done | sort -u | wc -l)" = "$1" ]; }

refused 'autoscale.min \(5\) is above' create bad "${quick[@]}" --autoscale-min 5 --autoscale-connections 5 busybox:latest
refused 'autoscale.cpu is a percentage of the CPU reservation' docker service create --detach --no-resolve-image \
  --label com.swarmd.autoscale.max=3 --label com.swarmd.autoscale.cpu=70% busybox:latest

ctl stack deploy "${files[@]}" scaled >/dev/null
create held "${quick[@]}" --autoscale-connections 5 --init -p 8085:80 busybox:latest httpd -f -p 80 -h /etc
create follows "${quick[@]}" --replicas 2 --autoscale-query-target 1 --init \
  --autoscale-query 'max(swarmd_service_desired_replicas{service="scaled_web"}) + 0' busybox:latest sleep 1000
create mistyped "${quick[@]}" --replicas 1 --constraint node.hostname==none --autoscale-query-target 1 \
  --autoscale-query 'sum(' busybox:latest
create heavy "${quick[@]}" --autoscale-max 2 --autoscale-memory 4m --init busybox:latest \
  sh -c 'head -c 8m /dev/zero >/dev/shm/held; exec sleep 1000'
await heavy '[.Replicas, .Decisions[0].Metric, .Metrics[0].Value >= 8388608] | join(" ")' "2 memory true"
ctl service rm heavy >/dev/null
await follows .State unreadable
eventually 60 "the example to answer" serves 1
eventually 60 "the published port" cluster client curl -fsS -m 2 http://198.18.0.11:8085/hostname

echo "up under load"
outside python3 -c '
import contextlib, urllib.request
while True:
    with contextlib.suppress(OSError):
        urllib.request.urlopen("http://198.18.0.11:8084/cgi-bin/work", timeout=30).read()'
load=$!
outside python3 -c '
import signal, socket
held = [socket.create_connection(("198.18.0.11", 8085)) for _ in range(12)]
signal.pause()'
holder=$!
await held '[.Replicas, .Metrics[0].Value] | @csv' 3,4
kill $holder
await scaled_web '[.Replicas, .State] | join(" ")' "3 at-max"
eventually 60 "three tasks to serve" serves 3
is "the count without Prometheus" "2 unreadable" "$(scaling follows '[.Replicas, .State] | join(" ")')"
outside prometheus --config.file "$parts/autoscaling/prometheus.yml" --storage.tsdb.path "$CLUSTER_DIR/prometheus" \
  --web.listen-address 198.18.0.200:9090 2>"$CLUSTER_DIR/prometheus.log"
prometheus=$!

echo "events, explain and metrics"
cluster docker "$asked" events --since "$since" --until "$(($(date +%s) + 1))" --filter service=scaled_web \
  --format '{{json .Actor.Attributes}}' >"$CLUSTER_DIR/events"
jq -es 'any(.["autoscale.metric"] == "cpu" and .["autoscale.target"] == "70" and .["replicas.new"] == "3"
  and (.["autoscale.value"] | tonumber) > 77)' "$CLUSTER_DIR/events" >/dev/null || fail "$(cat "$CLUSTER_DIR/events")"
explains() { { cluster ctl "$asked" explain scaled_web || true; } | finds -E 'from [12] to 3 replicas: cpu at [0-9.]+% a task'; }
explains || fail "explain does not show the step"
cluster client curl -fsS "http://198.18.0.1$(leader):9323/metrics" | grep swarmd_autoscale_ >"$CLUSTER_DIR/metrics"
promtool check metrics <"$CLUSTER_DIR/metrics" || fail "promtool rejects the metrics"
finds -E '^swarmd_autoscale_metric_target\{service="scaled_web".*metric="cpu".* 70' "$CLUSTER_DIR/metrics" ||
  fail "no target in $(cat "$CLUSTER_DIR/metrics")"
token=$(ctl token create -q --role viewer --stack scaled autoscaling)
is "what a stack's viewer sees" scaled_web \
  "$(api "$asked" /swarmd/autoscaling -H "Authorization: Bearer $token" | jq -r '.[].Name')"
is "another stack's service" 404 "$(http_status "$asked" "$token" /swarmd/services/held/autoscaling)"
ctl token rm autoscaling >/dev/null

echo "a redeployment keeps the count"
steps=$(scaling scaled_web '.Decisions | length')
ctl stack plan "${files[@]}" scaled | finds 'Nothing to change' || fail "drift: $(ctl stack plan "${files[@]}" scaled)"
ctl stack deploy "${files[@]}" scaled >/dev/null
docker stack deploy "${files[@]}" scaled >/dev/null 2>&1
is "the count and the steps" "3 $steps" "$(scaling scaled_web '[.Replicas, (.Decisions | length)] | join(" ")')"

echo "a query"
await follows '[.Replicas, .Decisions[-1].Metric] | join(" ")' "3 query"
await mistyped '.Metrics[0].Error | test("refused the query.*parse error")' true

echo "down, with a request under way on each task"
eventually 60 "three tasks to serve" serves 3
kill $load
requests=()
for index in 1 2 3; do
  fetch 'wait?12' >"$CLUSTER_DIR/answer-$index" &
  requests+=($!)
done
await scaled_web .Replicas 1
for request in "${requests[@]}"; do wait "$request" || fail "a request was lost when its task was removed"; done
[ "$(sort -u "$CLUSTER_DIR"/answer-* | wc -l)" -ge 2 ] || fail "no removed task had a request"
await follows .Replicas 1
await held .Replicas 1
is "a count above the maximum" "held scaled to 3" "$(ctl service scale --detach held=9 2>"$CLUSTER_DIR/warning")"
finds 'gets 3 instead of 9' "$CLUSTER_DIR/warning" || fail "no warning for a count above the maximum"

echo "a stated count is the new starting point"
counted=("${files[@]}" -c "$parts/autoscaling/counted.yml")
{ ctl stack plan "${counted[@]}" scaled 2>&1 || true; } >"$CLUSTER_DIR/plan"
[ "$(grep -cE 'deploy.replicas: 1 -> 2|each deployment resets' "$CLUSTER_DIR/plan")" = 2 ] || fail "$(cat "$CLUSTER_DIR/plan")"
docker stack deploy "${counted[@]}" scaled 2>&1 | finds 'resets its count from 1 to 2' || fail "no warning for a reset"
is "the warnings of docker service scale" "" "$(docker service scale --detach scaled_web=0 2>&1 >/dev/null)"
docker stack deploy "${files[@]}" scaled >/dev/null 2>&1
await scaled_web '[.Replicas, .State] | join(" ")' "0 paused"

kill $prometheus
ctl stack rm scaled >/dev/null
ctl service rm held follows mistyped >/dev/null
