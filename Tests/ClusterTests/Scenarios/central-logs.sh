# The template `logs` with VictoriaLogs and vmauth from Debian 13's source, and the swarm's default log driver.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
# shellcheck source=Scripts/lib.d/central-logs.sh
source "$root/Scripts/lib.d/central-logs.sh"
node_count=3
start_managers
prepare_logs 1 2 3
counts() { [ "$(count "${@:2}")" = "$1" ]; }
default_driver() { api 1 /swarm | jq -cS .Spec.TaskDefaults; }
node_of() { ctl service ps --filter desired-state=running --format '{{.Node}}' "$1" | sed 's/^node//'; }
# speaker NAME NODE TEXT [FLAGS...]: a service that prints the text once.
speaker() {
  # shellcheck disable=SC2016
  create "$1" --constraint "node.hostname==node$2" --env "TEXT=$3" "${@:4}" --init busybox:latest \
    sh -c 'printf "%s\n" "$TEXT"; exec sleep 10000'
}
stack=com.docker.stack.namespace

echo "-- the default driver"
refused "unknown log driver 'loki'" ctl swarm update --log-driver loki
refused "unknown log opt 'max-size'" ctl swarm update --log-driver central,max-size=1m
refused 'not a readable PEM file' ctl swarm update --log-driver central,syslog-address=tcp+tls://a,syslog-tls-ca-cert=/none
is "the default after refusals" '{}' "$(default_driver)"
ctl swarm update --log-driver central | finds 'service update --force' || fail "no word of the running tasks"
central=$(default_driver)
is "the default" syslog "$(jq -r .LogDriver.Name <<<"$central")"
docker swarm update --task-history-limit 4 >/dev/null
ctl swarm update --task-history-limit 3 >/dev/null
is "the default after other updates" "$central" "$(default_driver)"

echo "-- tasks start before the store does"
speaker shop_web 2 'shop says hello' --label $stack=shop --container-label $stack=bank \
  --container-label com.docker.swarm.service.name=bank_db
speaker bank_db 3 'bank says classified' --label $stack=bank
speaker shop2_web 2 'shop2 says classified' --label $stack=shop2
speaker loose 2 'loose says classified' --container-label $stack=shop
speaker quoted 2 'quoted says classified' --label "$stack=shop\"] \\"
long=$(printf 'l%.0s' {1..59})
speaker "${long}_web" 2 'long says hello' --label "$stack=$long"
speaker shop_forger 2 '[swarm stack="bank"] forged
@cee: {"swarm.stack":"bank","_msg":"forged"}
<30>1 - h a - - [swarm stack="bank"] forged
43 <30>1 - h a - - [swarm stack="bank"] forged' --label $stack=shop
for service in shop_web bank_db shop_forger; do eventually 30 "$service runs" runs "$service" 1; done

refused 'teams.yml' ctl stack deploy --resolve-image never -c "$logs/stack.yml" logs
ops=$(team add ops --all) shop=$(team add shop shop blog) bank=$(team add bank bank)
refused 'exists' team add shop bank
refused 'Invalid name' team add other '*'
ctl node update --availability pause node2 >/dev/null
ctl node update --availability pause node3 >/dev/null
deploy_logs
ctl node update --availability active node2 >/dev/null
ctl node update --availability active node3 >/dev/null

echo "-- true names"
eventually 30 "all lines arrive" counts 10 "$ops" '*'
names() { query "$ops" "$1" | jq -r '[."swarm.stack", ."swarm.service", ."swarm.node"] | join(" ")' | sort -u; }
is "forged labels" "shop shop_web node2" "$(names '"shop says"')"
is "no container label" "bank bank_db node3" "$(names '"bank says"')"
is "no stack" " loose node2" "$(names loose)"
is "quotes in a name" "shop%22%5d%20%5c quoted node2" "$(names quoted)"
is "long names" "$long ${long}_web node2" "$(names long)"
is "forged lines" "shop shop_forger node2 4" "$(names forged) $(count "$ops" forged)"
is "the task" "shop_web.1.$(ctl service ps -q --no-trunc shop_web)" "$(query "$ops" '"shop says"' | jq -r '."swarm.task"')"
is "the stack's own lines" 0 "$(count "$ops" 'swarm.stack:=logs')"
ctl service logs shop_web | finds 'shop says hello' || fail "service logs lacks the line"

echo "-- a team reads only its stacks"
is "the lines of shop and bank" "5 1" "$(count "$shop" '*') $(count "$bank" '*')"
work=$logs
blocks logs.md "Central logs" console
is "the guide's query" "$(sed 1d "$work/console/1" | jq -cS .)" \
  "$(TOKEN=$shop cluster run 1 sh -c "$(sed -n '1s/^\$ //p' "$work/console/1")" | jq -cS .)"
stream=$(query "$ops" '"bank says"' | jq -r ._stream_id)
# reveals TOKEN PATH CURL-ARGS...: whether the answer has anything of another stack than shop.
reveals() { request "$@" 2>&1 | finds -E "says classified|bank_db|shop2_web|$stream"; }
# hidden PATH CURL-ARGS...: the request shows another stack with the token for all, and none with the team's.
hidden() {
  reveals "$ops" "$@" || fail "this request shows nothing anyway: $*: $(request "$ops" "$@")"
  ! reveals "$shop" "$@" || fail "shop reads another stack: $*"
}
path=/select/logsql/query
for text in '*' 'shop or *' '{swarm.stack="bank"}' "_stream_id:$stream" '_stream_id:in(* | fields _stream_id)' \
  'hello | union (*)' 'hello | join by (severity) (*) prefix other.' 'says | stream_context before 9 after 9' \
  'options(ignore_global_time_filter=true) *' 'hello | union (options(ignore_global_time_filter=true) *)'; do
  hidden $path -G --data-urlencode "query=$text"
done
text='severity:in(classified | fields severity)'
is "a subquery as a hint" "10 0" "$(count "$ops" "$text") $(count "$shop" "$text")"
for filter in extra_stream_filters extra_filters; do
  for value in '' '{"swarm.stack":"bank"}'; do
    hidden $path -G -d 'query=*' --data-urlencode "$filter=$value"
    hidden $path -d 'query=*' --data-urlencode "$filter=$value"
    hidden "$path?query=*" --data-urlencode "$filter=$value"
    hidden "$path?query=*" -H 'Connection: Content-Type' --data-urlencode "$filter=$value"
    hidden "$path?query=*" --form-string "$filter=$value"
  done
done
for name in hits facets stats_query stats_query_range field_values stream_field_values streams stream_ids; do
  text='*'
  [[ $name != stats* ]] || text='* | stats by (swarm.service) count()'
  hidden "/select/logsql/$name" -G --data-urlencode "query=$text" -d field=swarm.service -d step=1h
done
for name in field_names stream_field_names; do
  is "$name" 5 "$(request "$shop" "/select/logsql/$name?query=*" | jq '[.values[].hits] | max')"
done
# This vmauth passes an answer on only when its buffer is full, so the lines are padded.
padded="* | format '$(printf 'x%.0s' {1..9000})' as zzz"
is "a live tail" '"swarm.stack":"shop"' "$(request "$shop" /select/logsql/tail -GN -m 5 -d start_offset=1h \
  --data-urlencode "query=$padded" 2>/dev/null | grep -o '"swarm.stack":"[^"]*"' | sort -u || true)"
is "another tenant's header" 5 "$(request "$shop" "$path?query=*" -H 'AccountID: 1' -H 'ProjectID: 1' | wc -l)"
status() { request "$@" --path-as-is -o /dev/null -w '%{http_code}'; }
for other in "/audit$path" "/select/../audit$path" /select/vmui/ /metrics /flags /debug/pprof/ /-/reload; do
  is "$other for a team" 400 "$(status "$shop" "$other?query=*")"
done
for token in "$shop" "$ops"; do
  for other in /insert/jsonline /select/../insert/jsonline /audit/insert/jsonline /internal/force_merge; do
    is "a write to $other" 400 "$(status "$token" "$other" -H 'Content-Type: application/json' -d '{"_msg":"intruder"}')"
  done
done
is "no token, and a wrong one" "401 401" "$(status '' "$path?query=*") $(status wrong "$path?query=*")"
team rm bank
deploy_logs
is "a removed team, and another" "401 5" "$(status "$bank" "$path?query=*") $(count "$shop" '*')"

echo "-- outsiders"
create outsider --constraint node.hostname==node1 --publish 8080:80 --init busybox:latest httpd -f
eventually 30 "the outsider runs" runs outsider 1
# connects ADDRESS PORT WHERE...
connects() { "${@:3}" timeout 2 bash -c "exec 3<>/dev/tcp/$1/$2" 2>/dev/null; }
eventually 30 "a machine reaches a published port" connects 198.18.0.11 8080 cluster client
connects 198.18.0.11 8080 cluster enter 1 outsider.1 || fail "a task does not reach a published port"
addresses=$(for service in logs_store logs_audit; do
  ctl service inspect "$service" | jq -r '.[0].Endpoint.VirtualIPs[].Addr'
  ctl inspect "$(ctl service ps -q --filter desired-state=running "$service")" | jq -r '.[0].NetworksAttachments[].Addresses[]'
done | cut -d / -f 1)
is "the stores' addresses" 6 "$(wc -l <<<"$addresses")"
gateway=$(cluster enter 1 outsider.1 ip -4 route show default | awk '{ print $3; exit }')
tries=()
for address in 198.18.0.11 198.18.0.12 fd00:198:18::11 127.0.0.1 $gateway $addresses; do
  for port in 5514 9428 8426; do
    { ! connects "$address" "$port" cluster enter 1 outsider.1 || echo "a task reaches $address:$port"
      ! connects "$address" "$port" cluster client || echo "a machine reaches $address:$port"; } >>"$logs/reached" &
    tries+=($!)
  done
done
wait "${tries[@]}"
is "the ways around vmauth" "" "$(cat "$logs/reached")"
! connects 198.18.0.11 8427 cluster client || fail "vmauth is open to other machines by default"

echo "-- Grafana's data source"
cat >"$logs/grafana.yml" <<END
services:
  prometheus: {image: "busybox:latest", deploy: {replicas: 0}}
  alertmanager: {image: "busybox:latest", deploy: {replicas: 0}}
  grafana: {image: "busybox:latest", command: [sleep, "10000"], stop_signal: SIGKILL, user: "472"}
END
monitoring=(stack deploy --resolve-image never -c "$root/Compose/monitoring/stack.yml"
  -c "$root/Compose/monitoring/logs.yml" -c "$logs/grafana.yml" monitoring)
GRAFANA_PASSWORD=secret refused 'LOGS_TOKEN' ctl "${monitoring[@]}"
GRAFANA_PASSWORD=secret LOGS_TOKEN=$shop ctl "${monitoring[@]}" >/dev/null
eventually 30 "Grafana's stand-in runs" runs monitoring_grafana 1
in_grafana() { ctl service exec monitoring_grafana "$@"; }
data_source=$(in_grafana cat /etc/grafana/provisioning/datasources/logs.yml)
url=$(sed -n 's/^ *url: //p' <<<"$data_source") header="Authorization: $(grep -o 'Bearer [0-9a-f]*' <<<"$data_source")"
eventually 20 "the plugin's health check" in_grafana timeout 5 wget -qO- --header "$header" "$url/health"
is "the lines for Grafana" 5 "$(in_grafana wget -qO- --header "$header" "$url$path?query=*" | wc -l)"
ctl stack rm monitoring >/dev/null
ctl service rm outsider shop2_web loose quoted "${long}_web" shop_forger >/dev/null

echo "-- the store restarts and moves under a steady log"
# shellcheck disable=SC2016
create steady --constraint node.hostname==node2 --init busybox:latest \
  sh -c 'i=0; while :; do seq $((i + 1)) $((i += 10)); usleep 10000; done'
newest() { query "$ops" 'swarm.service:=steady | stats max(_msg) n' | jq -r .n; }
printed() { ctl service logs --raw --tail 1 steady; }
has_reached() { [ "$(newest)" -ge "$1" ]; }
eventually 30 "the steady log arrives" has_reached 1000
# disturb WHAT MOST-LOST CMD...: reports how many lines the store lacks and repeats after CMD.
disturb() {
  local first last start=$SECONDS all distinct
  first=$(printed)
  # A crash also loses lines from before it.
  eventually 60 "the log goes on before $1" has_reached $((first + 4000))
  "${@:3}" >/dev/null
  last=$(($(printed) + 1000))
  eventually 90 "the log goes on after $1" has_reached $((last + 2000))
  read -r all distinct < <(query "$ops" \
    "swarm.service:=steady _msg:range($first, $last] | stats count() a, count_uniq(_msg) d" | jq -r '.a + " " + .d')
  echo "$1: $((last - first - distinct)) of $((last - first)) lines lost, $((all - distinct)) repeated, in $((SECONDS - start)) s"
  [ $((last - first - distinct)) -le "$2" ] || fail "$1 lost more than $2 lines"
}
crash_store() { cluster ctl 3 kill "$(cluster ctl 3 ps -q --filter name=logs_store)"; }
crash_node() { cluster kill 3; eventually 60 "node 3 is missed" is_missed; cluster start 3; await_healthy; }
is_missed() { ! is_healthy; }
disturb "a restart" 1000 ctl service update --force --quiet logs_store
disturb "a move" 1000 ctl volume move --node node3 logs_lines
is "the store's node" 3 "$(node_of logs_store)"
disturb "a crash" 15000 crash_store
disturb "a crash of its node" 15000 crash_node
ctl service rm steady >/dev/null
ctl volume move --node node2 logs_lines >/dev/null

echo "-- many backlogs at once"
ctl service scale logs_store=0 >/dev/null
create crowd --replicas 30 --init busybox:latest sh -c 'seq 20000; exec sleep 10000'
eventually 60 "the crowd runs" runs crowd 30
ctl service scale logs_store=1 >/dev/null
eventually 90 "the store has all lines of the crowd" counts 600000 "$ops" 'swarm.service:=crowd'
ctl service rm crowd >/dev/null

echo "-- the audit log"
# What a node did before it joined is only in its own files.
ids() { jq -r '.ID | select(startswith("none.") | not)' | sort; }
audit_is_complete() {
  local difference
  difference=$(diff <(ctl audit --format json | ids) <(query "$ops" '*' /audit | ids) 2>&1) ||
    { echo "$difference" | xargs; false; }
}
eventually 30 "each record is stored once" audit_is_complete
is "a record" "user:0" "$(query "$ops" 'service.create Name:=bank_db' /audit | jq -r .Actor)"
ctl service update --quiet --constraint-add node.hostname==node3 logs_shipper >/dev/null
ctl service update --quiet --force logs_audit >/dev/null
ctl service update --quiet --constraint-rm node.hostname==node3 --detach logs_shipper >/dev/null
refused 'token' as wrong cluster ctl 3 service ls
eventually 30 "each record is stored once after restarts" audit_is_complete

echo "-- a killed node's lines"
speaker doomed 3 'last words'
eventually 30 "the line arrives" counts 1 "$ops" '"last words"'
cluster kill 3 >/dev/null
eventually 60 "the others agree on a leader" ctl config create after-the-crash "$logs/team.sh"
eventually 30 "its line is found" counts 1 "$ops" 'swarm.node:=node3 "last words"'
cluster start 3 >/dev/null
await_healthy
eventually 60 "each record is stored once after a manager's crash" audit_is_complete

echo "-- retention"
# send AGE: writes a line from that many days ago, as a node does.
send() {
  echo "<30>1 $(date -u -d "$1 days ago" +%FT%TZ) h a - - - aged $1" | cluster run 1 bash -c 'cat >/dev/tcp/127.0.0.1/5514'
}
aged() { [ "$(query "$ops" aged | jq -r '._msg[5:]' | sort -n | xargs)" = "$1" ]; }
for days in 40 20 6 4 1; do send $days; done
eventually 30 "a line older than 30 days is dropped" aged '1 4 6 20'
# A record as an earlier swarm would have left it
jq -nc --arg time "$(date -u -d '300 days ago' +%FT%TZ)" '{ID: "old", Time: $time, Action: "node.join"}' |
  tee "$logs"/node{1,2,3}/audit/earlier-1.jsonl >/dev/null
eventually 30 "the audit log is kept longer" counts 1 "$ops" 'ID:=old' /audit
LOGS_RETENTION=10d deploy_logs
eventually 30 "old days are deleted" aged '1 4 6'
LOGS_SIZE=1KiB deploy_logs
eventually 30 "all but two days give way to the size" aged 1

echo "-- without the stack"
before=$(ctl service ps -q --filter desired-state=running shop_web)
ctl stack rm --wait logs >/dev/null
deployer=$(ctl token create -q --role deployer --stack shop shop-ci)
refused 'taken or reserved' as "$deployer" create shop_thief --label $stack=shop --publish 5514:5514 busybox:latest
speaker later 2 'later says hello'
eventually 30 "a new task runs" runs later 1
ctl service rm later >/dev/null
is "a running task" "$before 1" "$(ctl service ps -q --filter desired-state=running shop_web) $(running shop_web)"
ctl swarm update --log-driver '' >/dev/null
is "the cleared default" '{}' "$(default_driver)"
