# The jobs of Compose/responses that close a service's egress and roll it back, behind Debian's Alertmanager.
# shellcheck shell=bash disable=SC2154 # lib/parts.sh defines `root` and `parts`.
work=$CLUSTER_DIR/responses outside=198.18.0.200
# shellcheck source=Tests/ClusterTests/Scenarios/lib/responses.sh
source "$parts/../lib/responses.sh"
mkdir "$work"
trap stop_servers EXIT

now() { date -u +%FT%T.%NZ; }
has_ended() { ctl service runs --format '{{.Alert}} {{.Status}}' "$1" | finds -xE "$2 (succeeded|failed)"; }
# alert RESPONSE SERVICE STATUS PATTERN [START]: a new alert, whose run ends so and prints a line with the pattern.
alert() {
  local job=responses_$1 name=Alert$((++alerts)) body log
  body=$(jq -n --arg name "$name" --arg response "$1" --arg service "$2" --arg start "${5:-$(now)}" \
    '[{labels: {alertname: $name, $response, $service}, startsAt: $start, endsAt: (now + 7200 | floor | todate)}]')
  eventually 20 "Alertmanager" cluster client curl -sf -m 10 --json "$body" http://127.0.0.1:9095/api/v2/alerts
  eventually 40 "the run for $name" has_ended "$job" "$name"
  log=$(ctl service runs --logs last "$job" 2>&1)
  is "the run that printed '$log'" "$3" "$(ctl service runs --format '{{.Status}}' "$job" | sed -n 1p)"
  grep -qE -e "$4" <<<"$log" || fail "$name: '$log' does not match '$4'"
}
# release VERSION [FLAGS...]: deploys the shop. Version `broken` never becomes healthy.
release() {
  VERSION=$1 ctl stack deploy --resolve-image never -c "$work/shop.yml" "${@:2}" shop >/dev/null 2>"$work/errors" ||
    fail "$(cat "$work/errors")"
}
inside() { ctl service exec shop_web "$@" </dev/null; }
serves() { runs shop_web 1 && inside env | finds -x "VERSION=$1"; }
reaches() { inside timeout 5 wget -q -O /dev/null "http://$1/ok"; }
is_refused() { { reaches "$1" || true; } 2>&1 | finds 'Connection refused'; }
is_open() { cluster client ss -Htn state established "sport = :9096" | finds .; }
state() { ctl service inspect --format '{{json .Spec}} {{json .PreviousSpec}}' shop_web; ctl service ps -q shop_web; }

cat >"$work/shop.yml" <<END
services:
  web:
    image: busybox:latest
    command: [sh, -c, 'echo ok >/tmp/ok; [ \$\$VERSION = broken ] || httpd -h /tmp; exec sleep 600']
    environment: [VERSION]
    stop_signal: SIGKILL
    ports: ["8016:80"]
    deploy:
      update_config: {monitor: 1ms}
      rollback_config: {monitor: 1ms}
      labels: {com.swarmd.allow.to: "$outside:9096", com.swarmd.health.tcp: "80"}
END
alerts=0
deploy egress.yml responses egress
deploy rollback.yml responses rollback
for job in egress rollback; do ctl service update --detach --restart-condition none responses_$job >/dev/null; done
create blog_web --label com.docker.stack.namespace=blog busybox:latest sleep 600
release 1 --wait
start_alertmanagers 9095
# It answers each request with a file, and keeps a connection that sends no whole request.
echo ok >"$work/ok"
for port in 9096 9097; do serve_in_background client python3 -m http.server -b $outside -d "$work" $port; done

echo "nothing to roll back"
alert rollback shop_web succeeded "no earlier version"
release 2 --wait

echo "closing egress"
eventually 20 "the allowed destination" reaches $outside:9096
ctl service exec shop_web sh -c "while printf x; do sleep 0.2; done | nc $outside 9096; echo ended" \
  </dev/null >"$work/connection" 2>&1 &
eventually 20 "the open connection" is_open
before=$(state)
alert egress shop_web succeeded "swarmctl quarantine --release shop_web"
eventually 20 "the end of the open connection" grep -q ended "$work/connection"
is_refused $outside:9096 || fail "a new connection was not refused"
is "the specs and the tasks" "$before" "$(state)"
is "the published port" ok "$(cluster client curl -s -m 10 http://198.18.0.11:8016/ok)"
reaches web || fail "the service does not reach its own network"
ctl quarantine | finds -E 'egress +shop_web .*run 1 of responses_egress' || fail "the list lacks the closed egress"
ctl explain shop_web | finds 'quarantine --release shop_web' || fail "explain does not say how to reopen it"
refused "while it is quarantined|cannot be used" \
  ctl service update --detach --network-rm shop_default --network-add host --publish-rm 80 shop_web

echo "one rollback for two alerts, which leaves the egress closed"
alert rollback shop_web succeeded "returning to revision 1"
alert rollback shop_web succeeded "return to an earlier version already"
eventually 30 "version 1" serves 1
is_refused $outside:9096 || fail "the rollback has opened the egress"

echo "a later fix and an old update stay"
start=$(now)
release 3 --wait
is_refused $outside:9096 || fail "the deployment has opened the egress"
alert rollback shop_web succeeded "may be the fix" "$start"
ctl service update --detach --env-add WINDOW=1ms responses_rollback >/dev/null
alert rollback shop_web succeeded "too old"
ctl service update --detach --env-add WINDOW=1h responses_rollback >/dev/null
serves 3 || fail "version 3 was rolled back"

echo "an update in progress"
release broken --detach
alert rollback shop_web succeeded "returning to revision 4"
eventually 30 "version 3" serves 3

echo "reopening restores the list"
ctl quarantine --release shop_web >/dev/null
eventually 20 "the allowed destination" reaches $outside:9096
is_refused $outside:9097 || fail "the service has lost its own list"

echo "other stacks, and labels that name no service"
for response in egress rollback; do
  # shellcheck disable=SC2016 # Nothing may expand it.
  for label in blog_web --help 'shop_web $(echo x)' shop_web/egress; do
    alert $response "$label" failed "not found|no such service"
  done
done
alert rollback "$(ctl service inspect --format '{{.ID}}' shop_web | cut -c -8)" failed "not the name"
is "quarantines" "" "$(ctl quarantine -q)"
is "runs after all the repeats" $alerts "$(for job in egress rollback; do ctl service runs -q responses_$job; done | wc -l)"

stop_servers
ctl token rm alertmanager >/dev/null
ctl stack rm responses shop blog >/dev/null
