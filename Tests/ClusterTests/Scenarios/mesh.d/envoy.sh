# shellcheck shell=bash disable=SC2154
# The mesh with real Envoy: its guide, rules, routes, traces, and renewals and updates under load.
# shellcheck source=Scripts/lib.d/envoy.sh
source "$root/Scripts/lib.d/envoy.sh"
has_envoy "the mesh" || exit 0
import_envoy_image 1 2
work=$(mktemp -d "$CLUSTER_DIR/mesh-XXXXXX") files=$parts/envoy
trap stop_servers EXIT
deploy() { ctl stack deploy --quiet --resolve-image never --timeout 3m -c "$files/$1.yml" "${@:2}" "$1" >/dev/null; }
network_of() { echo "--net=/proc/$(docker inspect -f '{{.State.Pid}}' "$(docker ps -qf "name=$1.1")")/ns/net"; }
has_container() { [ -n "$(docker ps -qf "name=$1.1")" ]; }
# call NETWORK CURL-ARGS...
call() { nsenter "$1" curl -sS -m 60 --path-as-is --proxy http://127.0.0.1:15001 "${@:2}"; }
code() { call "$@" -o /dev/null -w '%{http_code}'; }
answers() { [ "$(code "${@:2}")" = "$1" ]; }

deploy shop
deploy guest
nsenter --net="/run/netns/$CLUSTER_NAME-client" "${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/swarmd/test-libraries/bin/python3" \
  "$parts/../delivery.d/edge/collector.py" >"$work/spans" 2>/dev/null &
background_servers+=($!)
eventually 30 "my_echo has started" has_container shop_my_echo
nsenter "$(network_of shop_my_echo)" python3 "$files/echo.py" &>"$work/echo" &
background_servers+=($!)

echo "-- the guide"
stand_in "stack deploy" "stack deploy --resolve-image never"
run_examples mesh.md
deploy shop --wait
eventually 30 "the guest runs" runs guest_web 1
ctl stack plan --resolve-image never -c "$files/shop.yml" shop &>"$work/plan" || fail "a second plan: $(<"$work/plan")"
web=$(network_of shop_web) guest=$(network_of guest_web)
eventually 10 "web reaches my_echo" answers 200 "$web" http://my-echo/
code "$web" http://my-echo/slow >"$work/slow" &
slow=$!
nsenter "$web" python3 "$files/client.py" "$work/stop" >"$work/load" &
load=$!
background_servers+=("$slow" "$load")

echo "-- encryption"
nsenter --net="/run/netns/$CLUSTER_NAME-lan" tcpdump -i br0 -Z root -U --immediate-mode -B 16384 -w "$work/capture" \
  udp port 4789 2>"$work/tcpdump" &
background_servers+=($!)
eventually 10 "the capture" grep -q listening "$work/tcpdump"
is "an allowed call" confidential "$(ctl service exec shop_web wget -qO- http://api:8080/)"
is "a call outside the mesh" postcard "$(call "$web" http://plain:8080/)"
eventually 10 "the capture shows the call outside the mesh" grep -q postcard "$work/capture"
! grep -qE 'confidential|/name|spiffe' "$work/capture" || fail "the mesh has sent clear text"
is "a tunnel outside the mesh" postcard "$(call "$web" --proxytunnel http://plain:8080/)"
is "network_mode" postcard "$(ctl service exec shop_rider wget -qO- http://127.0.0.1:8080/)"

echo "-- rules"
is "another stack's web" 403 "$(code "$guest" http://api/)"
is "its own path" 200 "$(code "$guest" http://api/name)"
is "another method" 403 "$(code "$guest" -X POST http://api/name)"
for path in /names /name/../index.html /name/%2e%2E%2findex.html; do is $path 403 "$(code "$guest" http://api$path)"; done
is "another stack without a rule" 403 "$(code "$guest" http://my-echo/)"
address=$(nsenter "$web" dig +short shop_api @127.0.0.11)
refused '\(28\)' nsenter "$web" curl -sS -m 0.5 "http://$address:8080/"
refused '\((35|52|55|56)\)' nsenter "$web" curl -sSk -m 30 "https://$address/"
is "a server with another identity" 503 "$(code "$web" http://ledger/)"
call "$web" -H 'X-Forwarded-Client-Cert: URI=mine' http://my-echo/ |
  finds '^By=[^,]*;URI=spiffe://[^/]*/stack/shop/service/web$' || fail "the application has not learned its caller"
is "an own configuration" 202 "$(code "$web" http://own/)"

echo "-- ordinary requests, and refusals"
nsenter "$web" python3 "$files/ordinary.py" my-echo
is "an unusual method outside the mesh" 501 "$(code "$web" -X BAN http://plain:8080/)"
is "an unusual method without a rule" 403 "$(code "$guest" -X LIST http://api/name)"
for offer in websocket h2c TLS/1.2; do
  is "an offer of $offer without a rule" 403 "$(code "$guest" -H Connection:Upgrade -H Upgrade:$offer http://api/)"
done
call "$guest" -i 'http://api/ledger?token=hush' >"$work/refusal"
grep -q '^proxy-status: "shop_api-mesh"' "$work/refusal" || fail "no proxy is named: $(<"$work/refusal")"
grep -q 'mesh.allow .*/stack/guest/service/web$' "$work/refusal" || fail "no reason is given: $(<"$work/refusal")"
call "$web" http://shop_api/ | finds 'shop_web-mesh: .*underscore' || fail "an underscore is not explained"
is_logged() { ctl service logs shop_api-mesh 2>&1 | finds 'refused status=403 .*path=/ledger caller=.*guest'; }
eventually 10 "the refusal is in the proxy's log" is_logged

echo "-- routes"
is "a header's value as text" 418 "$(code "$web" -H 'x-odd: %REQ(a)% "}], \ {{.x}} é' http://api/)"
is "weights" "By co" "$(call "$web" -H 'x-do: split' 'http://api/?[1-40]' | cut -c -2 | sort -u | xargs)"
is "a delayed error" "503 1" \
  "$(call "$web" -o /dev/null -w '%{http_code} %{time_total}' http://api/late/r | awk '{ print $1, ($2 > 0.29) }')"
is "a mirrored request" 404 "$(code "$web" http://api/copied)"
eventually 10 "its copy" grep -q /copied "$work/echo"

echo "-- metrics and traces"
nsenter "$web" curl -sS -m 30 http://127.0.0.1:15090/stats/prometheus >"$work/metrics"
grep -q '^envoy_http_downstream_rq_xx{.*"2".*"outbound"} [1-9]' "$work/metrics" || fail "no request was counted"
grep -q '^envoy_cluster_ssl_fail_verify_san{.*bank_ledger"} [1-9]' "$work/metrics" || fail "no identity was refused"
trace=0123456789abcdef0123456789abcdef
call "$web" -H "traceparent: 00-$trace-0123456789abcdef-01" http://api/ >/dev/null
eventually 10 "the caller's span" grep -q "^shop_web $trace SPAN_KIND_CLIENT" "$work/spans"
eventually 10 "the server's span" grep -q "^shop_api $trace SPAN_KIND_SERVER" "$work/spans"

echo "-- a renewal, and an update of each half"
has_reached() { [ "$(sort -u "$work/load" | wc -l)" -ge "$1" ]; }
eventually 10 "one client reaches both tasks" has_reached 2
before=$(call "$web" http://my-echo/)
ctl identity rotate >/dev/null
is_renewed() { call "$web" http://my-echo/ | grep -vxF "$before" | finds Hash=; }
eventually 10 "the proxy uses its new certificate" is_renewed
VERSION=2 deploy shop
eventually 30 "the new tasks serve" has_reached 4
VERSION=2 GUEST_PATH=/index.html deploy shop --wait
is "the new rule" 200 "$(code "$guest" http://api/index.html)"
touch "$work/stop"
wait "$load" || fail "the client has lost a connection"
is "failed requests" "" "$(grep -v '^200 ' "$work/load" | sort | uniq -c)"
wait "$slow"
is "a slow response" 200 "$(<"$work/slow")"
stop_servers
ctl stack rm guest shop >/dev/null
