# Compose/responses with two of Debian's Alertmanagers, which do not know of each other; and cancelling runs.
# shellcheck shell=bash disable=SC2154 # lib/parts.sh defines `root` and `parts`.
work=$CLUSTER_DIR/alerts
# shellcheck source=Tests/ClusterTests/Scenarios/lib/responses.sh
source "$parts/../lib/responses.sh"
mkdir "$work"
trap stop_servers EXIT

has_runs() { [ "$(ctl service runs --format '{{.Trigger}}:{{.Status}}' "$1" | tac | paste -sd' ')" = "$2" ]; }
# report PORT START [END]: reports the alert to one Alertmanager, as Prometheus does. Times are seconds after `origin`.
report() {
  jq -n "[{labels: {alertname: \"OddTraffic\", response: \"quarantine\", service: \"shop_web\"},
    startsAt: ($origin + $2 | todate), endsAt: ($origin + ${3:-7200} | todate)}]" |
    cluster client curl -sf -m 10 --json @- "http://127.0.0.1:$1/api/v2/alerts"
}
# delivered PORT: the number of that Alertmanager's webhook requests that have succeeded.
delivered() {
  cluster client curl -sf -m 10 "http://127.0.0.1:$1/metrics" | awk '
    /^alertmanager_notification_requests_total.*"webhook"/ { count += $2 }
    /^alertmanager_notification_requests_failed_total.*"webhook"/ { count -= $2 }
    END { print count + 0 }'
}
has_delivered() { [ "$(delivered "$1")" -ge "$2" ]; }
version() { ctl service inspect --format '{{.Version.Index}}' responses_quarantine; }
is_newer_than() { [ "$(version)" -gt "$1" ]; }
has_stopped() { [ "$(ctl service ps --format '{{.CurrentState}}' "$1" | grep -c '^Running')" = 0 ]; }

deploy quarantine.yml responses quarantine
deploy cis-report.yml cis report
is "tasks after the deployments" "" "$(ctl service ps -q responses_quarantine cis_report)"
ctl service runs responses_quarantine | finds 'when an alert fires' || fail "the listing does not say what starts a run"
create shop_web --label com.docker.stack.namespace=shop busybox:latest sleep 600
start_alertmanagers 9093 9094
token=$(cat "$work/swarm_token")

echo "one run for a firing, also under a new leader"
origin=$(($(date +%s) - 600))
eventually 20 "the first Alertmanager" report 9093 0
eventually 20 "the second Alertmanager" report 9094 10
eventually 40 "the alert's run" has_runs responses_quarantine alert:succeeded
ctl quarantine | finds 'shop_web.*run 1 of responses_quarantine' || fail "the service is not quarantined"
ctl service runs responses_quarantine | finds -E 'alert +OddTraffic +succeeded' || fail "the run lacks its alert's name"
ctl audit | finds 'alertmanager.*service.alert .*responses_quarantine' || fail "the alert has no audit entry"
ctl quarantine --release shop_web >/dev/null
restart "$(leader)"
await_healthy
for port in 9093 9094; do eventually 30 "a repeat" has_delivered $port $(($(delivered $port) + 2)); done
has_runs responses_quarantine alert:succeeded || fail "a repeat ran the job"

echo "a new firing after the resolution"
# It starts so soon that only the resolution tells it from the first, which the other Alertmanager still repeats.
before=$(version)
report 9093 0 20
eventually 30 "the resolution" is_newer_than "$before"
report 9093 30
eventually 40 "the second run" has_runs responses_quarantine "alert:succeeded alert:succeeded"
ctl quarantine | finds 'shop_web.*run 2 ' || fail "the service is not quarantined again"
stop_servers

echo "the alert's text, the queue, and cancelling"
# notify JOB NAME COUNT: the status of a notification to a follower, with so many alerts of 2 KB.
notify() {
  jq -n --arg name "$2" "{alerts: [range($3) | {status: \"firing\", startsAt: ($origin | todate),
    labels: {alertname: \$name, index: tostring}, annotations: {text: (\"x\" * 2000)}}]}" |
    http_status "$via" "$token" "/swarmd/services/$1/alert" --json @-
}
has_printed() { [ "$(ctl service runs --logs "$1" responses_echo | jq -r .labels.alertname)" = "$text" ]; }
# shellcheck disable=SC2016 # Nothing may expand it.
text='{{.Node.ID}} $(echo a) "b" {{' via=$(follower)
create responses_echo --label com.docker.stack.namespace=responses --mode replicated-job --cron-alerts \
  busybox:latest sh -c 'env | sed -n s/^SWARMD_ALERT=//p; sleep 600'
is "two alerts" 200 "$(notify responses_echo "$text" 2)"
eventually 30 "the first alert's text" has_printed 1
is "cancelling" "responses_echo: run 1 cancelled" "$(ctl service cancel responses_echo)"
eventually 30 "the alert that waited" has_printed 2
has_runs responses_echo "alert:cancelled alert:running" || fail "the runs after the cancellation"
refused "already ended" ctl service cancel --run 1 responses_echo
is "more alerts than the queue holds" 503 "$(notify responses_echo Burst 150)"
is "cancelled runs" 101 "$(ctl service cancel --all responses_echo | wc -l)"
eventually 30 "the cancelled task's end" has_stopped responses_echo
ctl audit | finds 'service.cancel .*responses_echo' || fail "the cancellation has no audit entry"
is "another stack's job" 404 "$(notify cis_report Other 1)"
is "a body that is no notification" 400 "$(http_status 1 "$token" /swarmd/services/responses_echo/alert --json '{')"
refused "has the role alerter" as "$token" ctl service ls

ctl token rm alertmanager >/dev/null
ctl stack rm responses cis shop >/dev/null
