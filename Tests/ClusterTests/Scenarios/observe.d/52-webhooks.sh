# The event webhook: signatures, the filter, retries in order, a leader that is lost with events in its queue, and a crash.
# shellcheck disable=SC2154  # run_parts sets $parts
hooks=$CLUSTER_DIR/webhooks
mkdir "$hooks"
new_secret() { echo "whsec_$(openssl rand -base64 32)"; }
new_secret | tee "$hooks/secret" >"$hooks/signing"
touch "$hooks/refuse"
"$root/Scripts/cluster" client "$(test_python -c 'import sys; print(sys.executable)')" -B "$parts/webhook_receiver.py" \
  "$hooks" </dev/null >"$hooks/log" 2>&1 &
receiver=$!
disown $receiver
trap 'kill -KILL $receiver' EXIT
eventually 30 "the receiver listens" test -e "$hooks/requests.json"

flags="--webhook-url http://198.18.0.200:8099/url-token --webhook-secret-file $hooks/signing"
flags+=" --webhook-events config.create,service:name=hooked"
for node in 1 2 3; do restart $node "$flags"; done
await_healthy

requests() { jq -sr "$1" "$hooks/requests.json"; }
has() { [ "$(requests "$1")" = true ]; }
delivered() { requests 'map(select(.status == 204) | "\(.type) \(.data.attributes.name)") | join(",")'; }
has_delivered() { [[ $(delivered) == *"$1" ]]; }
config() { echo x | cluster ctl "$via" config create --label com.docker.stack.namespace=shop "$1" - >/dev/null; }
metric() { cluster run "$1" curl -s http://127.0.0.1:9323/metrics | awk -v name="$2" '$1 == name { print $2 + 0 }'; }

# The receiver fails at first, and the leader is lost before it recovers.
first=$(leader) via=$(follower)
config hook-a
create ignored --replicas 0 busybox
config hook-b
eventually 30 "the first event is retried" has 'length >= 2'
is "the senders and IDs of the attempts" "198.18.0.1$first 1" \
  "$(requests '"\(map(.from) | unique | join(" ")) \(map(.id) | unique | length)"')"
is "the leader's queue" 2 "$(metric "$first" swarmd_webhook_queued_events)"
[ "$(metric "$first" 'swarmd_webhook_attempts_total{result="failed"}')" -ge 1 ] || fail "no failure was counted"
if cluster logs "$first" | finds url-token; then fail "the log holds the URL's path"; fi

echo "== every manager crashes"
queue_file() { echo "$CLUSTER_DIR/n$1/data/swarm/webhook-queue.json"; }
for node in 1 2 3; do eventually 10 "the queue of node $node on its disk" grep -q hook-b "$(queue_file $node)"; done
for node in 1 2 3; do cluster stop $node KILL >/dev/null; done
for node in 1 2 3; do DAEMON_ARGS="$DAEMON_ARGS $flags" cluster start $node >/dev/null; done
await_healthy
has_queued() { [ "$(metric "$1" swarmd_webhook_queued_events)" = "$2" ]; }
for node in 1 2 3; do eventually 10 "the queue of node $node" has_queued $node 2; done
first=$(leader) via=$(follower)

# One follower loses its queue in a restart. The other misses a commit, so the first of them must become the leader.
other=$((6 - first - via))
cluster stop "$via" TERM >/dev/null
echo damaged >"$(queue_file "$via")"
DAEMON_ARGS="$DAEMON_ARGS $flags" cluster start "$via" >/dev/null
await_healthy
is "the restarted manager's queue" 0 "$(metric "$via" swarmd_webhook_queued_events)"
cluster run $other nft -f - <<END
table inet webhooks-test { chain in { type filter hook input priority -10; ip saddr 198.18.0.1$first drop; }; }
END
config hook-c
cluster stop "$first" >/dev/null
rm "$hooks/refuse"
eventually 60 "the next leader delivers the queue" has_delivered "config.create hook-c"
# Not before the election: the dead leader's kernel still retransmits the commit.
cluster run $other nft delete table inet webhooks-test
is "the delivered events" "config.create hook-a,config.create hook-b,config.create hook-c" "$(delivered)"
is "their sender" "198.18.0.1$via" "$(requests '.[-1].from')"
is "the IDs of the first event" 1 "$(requests 'map(select(.data.attributes.name == "hook-a") | .id) | unique | length')"
is "the event's stack" shop "$(requests '.[0].data.stack')"
DAEMON_ARGS="$DAEMON_ARGS $flags" cluster start "$first" >/dev/null
await_healthy

# While a secret is replaced, both sign, and no daemon restarts.
new_secret | tee "$hooks/secret" >>"$hooks/signing"
create hooked --replicas 0 busybox
ctl service rm hooked ignored >/dev/null
eventually 30 "the service's events arrive" has_delivered "service.remove hooked"
is "the requests with a wrong signature" 0 "$(requests 'map(select(.status == 401)) | length')"
is "the events that the filter excludes" 0 "$(requests 'map(select(.data.attributes.name == "ignored")) | length')"
has 'map(select(.status == 204) | .id) | length == (unique | length)' || fail "an event arrived twice: $(delivered)"
queues_are_empty() { for node in 1 2 3; do [ "$(metric $node swarmd_webhook_queued_events)" = 0 ] || return; done; }
eventually 30 "the followers discard what the leader has delivered" queues_are_empty

ctl config rm hook-a hook-b hook-c >/dev/null
for node in 1 2 3; do restart $node; done
