# Traces: one trace from a client's call to the balancers of all nodes, and collectors that refuse or hang.
# shellcheck disable=SC2154  # observe.sh sets $parts
traces=$CLUSTER_DIR/traces
mkdir "$traces"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=collector \
  -addext subjectAltName=IP:198.18.0.200 -keyout "$traces/key.pem" -out "$traces/cert.pem" 2>/dev/null
"$root/Scripts/cluster" client "$(test_python -c 'import sys; print(sys.executable)')" -B "$parts/otlp_receiver.py" \
  "$traces" </dev/null >"$traces/log" 2>&1 &
receiver=$!
disown $receiver
trap 'kill -KILL $receiver' EXIT
eventually 30 "the receiver listens" test -e "$traces/spans.json"

for node in 1 2 3; do restart $node --otlp-endpoint http://198.18.0.200:4318 --otlp-header x-key=a%20b; done
# The worker starts with an expired CA, which is replaced while it runs.
expired_copy "$traces/cert.pem" "$traces/key.pem" >"$traces/ca.pem"
OTEL_EXPORTER_OTLP_ENDPOINT=https://198.18.0.200:4319 OTEL_EXPORTER_OTLP_CERTIFICATE=$traces/ca.pem \
  OTEL_EXPORTER_OTLP_HEADERS=x-key=a%20b OTEL_SERVICE_NAME=worker restart 4
await_healthy
is "the warnings about an expired CA" connection-file "$(expiring 4)"
cp "$traces/cert.pem" "$traces/ca.pem"
is "the warnings after its replacement" "" "$(expiring 4)"
secret=very-secret-value began=$(date +%s) via=$(follower)

# traced NUMBER ARGS...: runs swarmctl on a follower, as a step of the trace with that number.
traced() { TRACEPARENT=$(printf '00-%032d-00000000000000ca-01' "$1") cluster ctl "$via" "${@:2}" >/dev/null; }
# spans NUMBER FILTER: applies the jq filter to the list of the trace's spans. A failed `schedule` is left out: after
# the restarts, a task may have to wait for its node to reach the leader.
spans() {
  jq -sr --arg trace "$(printf %032d "$1")" \
    "map(select(.trace == \$trace and (.name != \"schedule\" or .error == null))) | $2" "$traces/spans.json"
}
# tree NUMBER: how often each span occurs under each parent, without the client's reads. Any manager may lead.
tree() {
  # shellcheck disable=SC2016
  spans "$1" 'INDEX(.id) as $all | $all[] | select(.name | test("^(GET|HEAD) ") | not)
    | "\($all[.parent].name // .parent) > \(.name)\(if .resource["service.name"] == "worker" then " (worker)" else "" end)"' |
    sed 's/submit/forward to leader/' | LC_ALL=C sort | uniq -c | sed 's/^ *//'
}
has_tree() { [ "$(tree "$1")" = "$2" ]; }
# expect_tree NUMBER ROUTE STARTED STOPPED: the trace of a request that started and stopped so many tasks on the worker.
expect_tree() {
  local expected
  expected=$(grep -v '^0 ' <<END | LC_ALL=C sort -k2
1 00000000000000ca > POST $2
1 POST $2 > forward to leader
1 forward to leader > commit
$3 commit > schedule
$3 schedule > pull image (worker)
$3 schedule > create container (worker)
$3 schedule > start container (worker)
$3 schedule > wait until running
$3 schedule > update balancer (worker)
$(($3 * 3)) schedule > update balancer
$4 commit > stop container (worker)
$4 commit > update balancer (worker)
$(($4 * 3)) commit > update balancer
END
  )
  (eventually 60 "trace $1 is complete" has_tree "$1" "$expected") || is "trace $1" "$expected" "$(tree "$1")"
}

traced 1 service create --detach --no-resolve-image --name traced --constraint node.role==worker --publish 8050:80 \
  --env KEY=$secret --restart-delay 0s --stop-signal KILL busybox sleep 1000
expect_tree 1 /services/create 1 0
is "the nodes in the trace" "node1 node2 node3 node4" "$(spans 1 'map(.resource["host.name"]) | unique | join(" ")')"
is "the request's span" "SPAN_KIND_SERVER 201 node$via" "$(spans 1 '.[] | select(.name == "POST /services/create")
  | "\(.kind) \(.attributes["http.response.status_code"]) \(.resource["host.name"])"')"
is "spans with an error or a wrong time" "" \
  "$(spans 1 ".[] | select(.error or .start < $began or .end <= .start or .end > now) | .name")"
is "the order of the task's spans" "commit,pull image,create container,start container" \
  "$(spans 1 'map(select(.name | test("commit|image|container"))) | sort_by(.start) | map(.name) | join(",")')"

# A restart belongs to no trace. Each node exports in order, so its spans would arrive before those of trace 2.
first=$(cluster docker 4 ps -q)
cluster docker 4 kill "$first" >/dev/null
is_restarted() { cluster docker 4 ps -q | finds -v "$first" && runs traced 1; }
eventually 60 "the task is restarted" is_restarted
traced 2 service scale --detach traced=2
expect_tree 2 '/services/{id}/update' 1 0
expect_tree 1 /services/create 1 0
traced 3 service update --detach --no-resolve-image --update-parallelism 0 --env-add MORE=1 traced
expect_tree 3 '/services/{id}/update' 2 2

# The runtime's error repeats the command, which is hidden like the environment.
traced 4 service create --detach --no-resolve-image --name broken --restart-condition none busybox /$secret
has_errors() { [ "$(spans 4 'map(select(.error)) | length')" = 2 ]; }
eventually 60 "the container's span and the task's have an error" has_errors
api "$via" /services/broken -X DELETE -H "traceparent: $(printf '00-%032d-not-a-span-01' 5)"
has_new_trace() { jq -se 'any(.name == "DELETE /services/{id}" and .parent == "")' "$traces/spans.json"; }
eventually 30 "a malformed traceparent starts a new trace" has_new_trace
if grep $secret "$traces/spans.json"; then fail "a span holds a value of the spec"; fi

touch "$traces/refuse"
traced 6 node ls
counts_dropped() {
  cluster client curl -s "198.18.0.1$via:9323/metrics" | finds '^swarmd_trace_spans_dropped_total{reason="rejected"} [1-9]'
}
eventually 30 "refused spans are counted" counts_dropped

# A collector that never answers holds up neither a change nor the daemons' shutdown.
kill -STOP $receiver
traced 7 service scale --detach traced=3
eventually 60 "the service scales while the collector hangs" runs traced 3
ctl service rm traced >/dev/null
for node in 1 2 3 4; do restart $node; done
await_healthy
