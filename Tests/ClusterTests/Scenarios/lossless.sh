# No request to a living node fails while tasks go away, although the server exits at once on SIGTERM: both update
# orders, a scale-down and a node drain under load, with the leader killed and a daemon restarted in the middle.
export SWARMD_GOSSIP_PROFILE=lan
# shellcheck source=/dev/null
source "$(dirname "$0")/common.sh"
cluster up 4 >/dev/null
tools=${root:?}/Scripts/trials.d python=/usr/bin/python3

leader=$(ctl node ls --format '{{.Hostname}} {{.ManagerStatus}}' | awk '$2 == "Leader" { print substr($1, 5) }')
manager=$((leader % 3 + 1)) living=()
for node in 1 2 3 4; do [ "$node" = "$leader" ] || living+=("198.18.0.1$node"); done
ctl() { cluster ctl "$manager" "$@"; }
# change ARGS...: repeats a request that meets an election.
change() { eventually 60 "swarmctl $*" ctl "$@"; }
api() { curl -sf --max-time 10 --unix-socket "$CLUSTER_DIR/n$manager/swarmd.sock" "http://swarmd$1"; }
# tasks EXPRESSION: prints a Python expression for each task t that runs.
tasks() {
  api /tasks | $python -IS -c "
import json, sys
for t in json.load(sys.stdin):
    if t['ServiceID'] and t['Status']['State'] == 'running': print($1)"
}
# serves COUNT: so many tasks run, and none is stopping.
serves() {
  local states
  states=$(tasks 't["DesiredState"]') && [ "$states" = "$(yes running | head -n "$1")" ]
}
is_stopping() { tasks 't["DesiredState"]' | finds -v running; }
old=
note_tasks() { old=$(tasks 't["ID"]'); }
is_replaced() {
  local ids
  ids=$(tasks 't["ID"]') && ! finds -F "$old" <<<"$ids" && serves 4
}
answers() { for address; do cluster client curl -sf --max-time 2 "http://$address/" || return; done; }
# serve NAME PORT FLAGS...
serve() {
  local mounts=() path
  for path in /usr /lib /lib64 "$tools"; do
    [ ! -e "$path" ] || mounts+=("--mount=type=bind,src=$path,dst=$path,readonly")
  done
  ctl service create --detach --no-resolve-image --name "$1" --ready-tcp "$2" --ready-interval 200ms \
    --ready-timeout 30s --drain-timeout 120s "${mounts[@]}" "${@:3}" \
    busybox:latest $python -IS "$tools/abrupt_server.py" "$2" >/dev/null
}

ctl network create -d overlay --attachable app >/dev/null
serve web 80 --network app --publish 8080:80 --replicas 4 --constraint "node.hostname!=node$leader" \
  --update-parallelism 2 --update-monitor 1s --drain-pre-stop 'echo pre-stop >/proc/1/fd/1; exit 1'
ctl run -d --name box --network app busybox:latest sleep 3600 >/dev/null
eventually 90 "the service to run" serves 4
eventually 30 "every node to answer" answers "${living[@]/%/:8080}"
vip=$(cluster enter "$manager" box dig +short +time=5 web @127.0.0.11)
eventually 30 "the virtual IP to answer" cluster enter "$manager" box curl -sf --max-time 2 "http://$vip/"

# The clients stop when this script closes their input, also by exiting.
mkfifo "$CLUSTER_DIR/input"
cluster client $python "$tools/traffic.py" 8080 "${living[@]}" <"$CLUSTER_DIR/input" >"$CLUSTER_DIR/outside" &
outside=$!
cluster enter "$manager" box $python "$tools/traffic.py" --pause 0.1 80 "$vip" \
  <"$CLUSTER_DIR/input" >"$CLUSTER_DIR/inside" &
inside=$!
exec 8>"$CLUSTER_DIR/input"

eventually 60 "the list of tasks" note_tasks
change service update --detach --force --update-order start-first web
eventually 60 "the first old task to drain" is_stopping
cluster kill "$leader" 8>&-
eventually 120 "the start-first update" is_replaced
cluster start "$leader" 8>&- >/dev/null

eventually 60 "the list of tasks" note_tasks
change service update --detach --force --update-order stop-first web
eventually 60 "the first old task to drain" is_stopping
cluster stop 4 TERM
cluster start 4 8>&- >/dev/null
eventually 120 "the stop-first update" is_replaced

# Node 4 has one of the four tasks at least. Their replacements start first, although the order is stop-first.
change node update --availability drain node4
ctl node update --wait --wait-timeout 150s node4 >/dev/null
is "the containers of the drained node" "" "$(cluster ctl 4 ps -q)"
serves 4 || fail "--wait returned before the replacements ran: $(ctl service ps web)"

change service scale --detach web=1
eventually 90 "the scale-down" serves 1

exec 8>&-
wait $outside || fail "requests to the published port: $(<"$CLUSTER_DIR/outside")"
wait $inside || fail "requests to the virtual IP: $(<"$CLUSTER_DIR/inside")"
cat "$CLUSTER_DIR/outside" "$CLUSTER_DIR/inside"
ctl service logs --raw web 2>/dev/null | finds pre-stop || fail "no pre-stop command ran"
is_consistent "$manager"

# A removed service finishes the requests that it has begun, through another node and on the host's network.
serve direct 8081 --network host --constraint "node.hostname==node$manager"
eventually 60 "the task on the host's network to run" serves 2
held=()
for address in 198.18.0.14/8080 "198.18.0.1$manager/8081"; do
  name=$CLUSTER_DIR/held-${address#*/}
  # shellcheck disable=SC2016
  cluster client timeout 120 bash -c 'exec 3<>"/dev/tcp/$0"; printf "GET / HTTP/1.1\r\n" >&3; touch "$1.open"
    until [ -e "$1.go" ]; do sleep 0.1; done
    printf "Connection: close\r\n\r\n" >&3; cat <&3' "$address" "$name" >"$name.out" 2>&1 &
  held+=($!)
  eventually 30 "a connection to $address" test -e "$name.open"
done
is_removed() { ctl service rm web direct || [ "$(api /services)" = "[]" ]; }
eventually 60 "the services' removal" is_removed
both_wait() { [ "$(tasks 't["Status"]["Message"]' | grep -c '^draining: waiting for 1 open connection$')" = 2 ]; }
eventually 60 "both tasks to report their connection" both_wait
touch "$CLUSTER_DIR"/held-808{0,1}.go
wait "${held[@]}" || true
for port in 8080 8081; do is "the response on port $port" ok "$(tail -n 1 "$CLUSTER_DIR/held-$port.out")"; done
eventually 60 "the removed tasks to stop" serves 0
