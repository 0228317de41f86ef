# shellcheck shell=bash disable=SC2154
# The worker is lost and returns. A web service refills it under requests, and a sticky database waits for it.
since=$(date +%s)
quick=(--init --update-monitor 1s)
# spread SERVICE: the numbers of the nodes of its running tasks, such as 1123.
spread() {
  ctl service ps --filter desired-state=running --format '{{.CurrentState}} {{.Node}}' "$1" |
    sed -n 's/^Running.* node//p' | sort | tr -d '\n'
}
is_spread() { [ "$(spread "$1")" = "$2" ]; }
await_spread() { (eventually 90 "$1 on nodes $2" is_spread "$@") || fail "$(ctl explain "$1" || true)"; }
explains() { { ctl explain "$1" || true; } | finds -E "$2"; }
has_starts() { [ "$(cluster client curl -fsS -m 2 http://198.18.0.11:8087/starts | wc -l)" = "$1" ]; }
has_moved() { [ "$(api 1 "/swarmd/services/$1/rebalance" | jq -c '[.Moves[].State] + .Planned')" = '["completed"]' ]; }

refused 'placement.avoid contradicts com.swarmd.placement.with' docker service create --detach --no-resolve-image \
  --label com.swarmd.placement.with=db --label com.swarmd.placement.avoid=db busybox:latest
refused 'placement.strategy.*binpack' create bad --placement-strategy random busybox:latest

# The constraint only chooses the slot's first node.
create db "${quick[@]}" --placement-sticky --constraint node.hostname==node4 -p 8087:80 \
  --mount type=volume,source=placement-data,target=/data busybox:latest \
  sh -c 'hostname >>/data/starts; exec httpd -f -p 80 -h /data'
eventually 60 "the database's first start" has_starts 1
ctl service update --detach --constraint-rm node.hostname==node4 db >/dev/null
create web "${quick[@]}" --rebalance --replicas 4 -p 8086:80 busybox:latest httpd -f -p 80 -h /etc
await_spread web 1234
create once "${quick[@]}" --replicas 2 --placement-with web --placement-avoid db busybox:latest sleep 1000
eventually 60 "the service with affinities" runs once 2
[[ $(spread once) != *4* ]] || fail "a task shares the database's node"
eventually 60 "the nodes' loads" explains web 'lowest measured load.*node4 \(CPU [0-9]+%, memory [0-9]+%\)'

echo "the node is lost"
cluster kill 4 >/dev/null
eventually 60 "the database to wait" explains db 'swarmctl volume start-empty placement-data'
eventually 60 "the replacement" runs web 4
refused 'sticky slots stay' ctl service rebalance db

echo "it returns, and is refilled under requests"
all_answer() { for _ in 1 2 3 4 5 6 7 8; do cluster client curl -fsS -m 1 "http://198.18.0.1$1:8086/hostname" || return; done; }
for node in 1 2 3; do eventually 60 "node $node to reach all tasks" all_answer $node; done
"$root/Scripts/cluster" client python3 -c '
import itertools, pathlib, sys, time, urllib.request
stop, end = pathlib.Path(sys.argv[1]), time.monotonic() + 300
for node in itertools.cycle("123"):
    if stop.exists() or time.monotonic() > end:
        break
    print(urllib.request.urlopen(f"http://198.18.0.1{node}:8086/hostname", timeout=10).read().decode().strip())
    time.sleep(0.02)' "$CLUSTER_DIR/placement-stop" >"$CLUSTER_DIR/placement-answers" &
requests=$!
cluster start 4 >/dev/null
eventually 90 "the move" has_moved web
await_spread web 1234
has_stopped() { [ "$(ctl service ps --format '{{.CurrentState}}' web | grep -c ^Running)" = 4 ]; }
eventually 60 "the original to stop" has_stopped
touch "$CLUSTER_DIR/placement-stop"
wait $requests || fail "a request failed while the node was refilled"
echo "$(wc -l <"$CLUSTER_DIR/placement-answers") requests, none failed"
is "the tasks that answered" 5 "$(sort -u "$CLUSTER_DIR/placement-answers" | wc -l)"
is "the events" "started node4,completed node4" "$(docker events --since "$since" --until "$(($(date +%s) + 1))" \
  --filter service=web --filter event=rebalance --format '{{.Actor.Attributes.state}} {{.Actor.Attributes.to}}' |
  paste -sd,)"
eventually 60 "the database to find its volume" has_starts 2
is "the database's node" 4 "$(spread db)"

echo "reassign, and rebalancing on request"
refused 'it has a task on node node4' ctl service reassign db 1
home=$(spread once | cut -c1)
ctl service scale --detach db=0 >/dev/null
ctl service update --detach --label-rm com.swarmd.placement.avoid once >/dev/null
ctl service reassign --node "node$home" db 1 >/dev/null
ctl service scale --detach db=1 >/dev/null
await_spread db "$home"
ctl service update --detach --placement-avoid db once >/dev/null
explains once 'break an affinity rule' || fail "explain does not show the broken rule"
planned=$(ctl service rebalance --dry-run once)
[[ $planned == once.?": node$home -> node"? ]] || fail "the dry run lists '$planned'"
is "the end of the command" "$planned completed,once: rebalanced" \
  "$(ctl service rebalance once | tail -2 | paste -sd,)"
is "a second run" "once: nothing to move" "$(ctl service rebalance once)"

ctl service rm db web once >/dev/null
