# A command that waits exits with 0 only if what it asked for is true, and a failing one stops nothing that works.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root
files=$(mktemp -d "$CLUSTER_DIR/status-XXXXXX")
# exits_with STATUS WHAT COMMAND...
exits_with() {
  local found=0
  "${@:3}" >"$files/out" 2>&1 || found=$?
  [ $found = "$1" ] || fail "$2: status $found instead of $1: $(cat "$files/out")"
}
status_says() { finds -E -e "$1" "$files/out" || fail "no '$1' in: $(cat "$files/out")"; }
# status_service NAME COMMAND [KEYS]
status_service() {
  echo "  $1: {image: 'busybox:latest', stop_signal: SIGKILL, command: $2, deploy: {update_config: {monitor: 1s}}, ${3:-}}"
}
status_deploy() { ctl stack deploy -q --wait --prune --resolve-image never -c "$files/stack.yml" "$@" status; }

echo "-- a server on another port"
{ echo services:; status_service old 'httpd -f -h /etc' 'ports: [8480:80]'; status_service worker 'sleep 999'; } >"$files/stack.yml"
exits_with 0 "a server and a worker" status_deploy
{ echo services:; status_service new 'httpd -f -p 3000' 'ports: [8481:80]'; status_service worker 'sleep 999'; } >"$files/stack.yml"
exits_with 3 "the wrong port" status_deploy --timeout 20s
status_says 'status_new is unreachable: it does not listen on port 80, but on .*3000'
is "the history" "failed converged" "$(ctl stack history --format '{{.Outcome}}' status | xargs)"
cluster client curl -fsS -m 5 -o /dev/null http://198.18.0.11:8480/hostname || fail "the old server was pruned"

echo "-- an update that is rolled back"
exits_with 1 "a rollback" ctl service update -q --no-resolve-image --update-failure-action rollback --rollback-monitor 1s \
  --update-monitor 5s --args false status_worker
status_says 'rolled back'
exits_with 0 "scaling after the rollback" ctl service scale status_worker=2

echo "-- servers that listen nowhere"
ctl service create -d --no-resolve-image --name status_front --network status_default --env API=http://status_api/ \
  --stop-signal KILL busybox:latest sleep 999 >/dev/null
ctl service create -d --no-resolve-image --name status_api --network status_default --stop-signal KILL --update-order start-first \
  --update-deadline 6s busybox:latest httpd -f -h /etc >/dev/null
api_answers() { ctl service exec status_front timeout 3 wget -qO /dev/null http://status_api/hostname; }
eventually 20 "the internal server" api_answers
mkdir -p "$files/root/bin" && cp "$(command -v busybox)" "$files/root/bin/sleep"
tar -C "$files/root" -c . | ctl image import -c 'EXPOSE 80' -c 'CMD ["/bin/sleep", "999"]' - status-hung >/dev/null
ctl service create -q --no-resolve-image --name status_hung --constraint node.hostname==node1 --stop-signal KILL -p 8482:80 \
  --update-deadline 6s status-hung >"$files/hung" 2>&1 &
hung=$!
exits_with 1 "a called service that stops listening" ctl service update -q --no-resolve-image --args 'sleep 999' status_api
status_says 'listens nowhere, although the previous version served port 80'
api_answers || fail "the failed update has stopped the working server"
! wait $hung || fail "a server that never listens has passed: $(cat "$files/hung")"
finds 'status_hung is unreachable: it does not listen on port 80' "$files/hung" || fail "no cause in: $(cat "$files/hung")"
ctl service rm status_front status_api status_hung >/dev/null

echo "-- Ctrl-C, and no replicas"
exits_with 130 "Ctrl-C" timeout --preserve-status -s INT 3 "$root/Scripts/cluster" ctl 1 service update --no-resolve-image \
  --update-monitor 60s --env-add A=1 status_worker
status_says 'Operation continuing in background'
exits_with 0 "scaling to zero" ctl service scale status_old=0
is "the old server's containers" "" "$(for node in 1 2 3; do cluster ctl $node ps -q -f name=status_old; done)"
ctl stack rm --wait status >/dev/null
