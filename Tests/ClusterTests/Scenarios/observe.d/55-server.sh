# The dashboard's listener and its routes, as a client outside the cluster sees them. Sourced by observe.sh.
refused "serves no dashboard" cluster ctl 4 dashboard
manager=$(follower)
restart "$manager" --dashboard-addr 0.0.0.0:9000
await_healthy
site=https://198.18.0.1$manager:9000
# status PATH [CURL-ARGS...], fetch TOKEN PATH [CURL-ARGS...]
status() { cluster client curl -sk -m 30 -o /dev/null -w '%{http_code}' "${@:2}" "$site$1"; }
fetch() { cluster client curl -sk -m 60 -H "Authorization: Bearer $1" "${@:3}" "$site$2"; }

link=$(cluster ctl "$manager" dashboard --role viewer --stack shop)
token=$(sed -n "s|^ *$site/#token=||p" <<<"$link")
[ -n "$token" ] || fail "no link in: $link"
fingerprint=$(cluster client openssl s_client -connect "${site#https://}" </dev/null 2>/dev/null |
  openssl x509 -noout -fingerprint -sha256)
is "the certificate's fingerprint" "${fingerprint#*=}" "$(tail -n 1 <<<"$link")"
cluster client curl -skI -m 30 "$site/" | finds "^Content-Security-Policy: default-src 'none'" || fail "no policy"
is "the page, ping and the API without a token" "200 401 401" "$(status /) $(status /_ping) $(status /services)"
is "another site's request" 403 "$(status /services -H "Authorization: Bearer $token" -H 'Origin: https://a.example')"

fetch "$token" /swarmd/watch -N -m 300 >"$CLUSTER_DIR/watch" &
watcher=$!
eventually 30 "the snapshot" grep -q '"Type":"snapshot"' "$CLUSTER_DIR/watch"
ctl network create --driver overlay mapped >/dev/null
in_shop=(--label com.docker.stack.namespace=shop --network mapped)
create shop_web "${in_shop[@]}" --constraint node.hostname==node4 --publish 8055:80 busybox:latest httpd -f -h /www
create shop_client "${in_shop[@]}" --constraint node.hostname==node1 busybox:latest \
  sh -c 'while sleep 0.5; do wget -qO /dev/null http://shop_web/; done'
create hidden --network mapped busybox:latest sh -c 'while sleep 0.5; do wget -qO /dev/null http://shop_web/; done'
eventually 60 "a running task in the stream" grep -q '"Name":"shop_web.1"[^}]*"State":"running"' "$CLUSTER_DIR/watch"
eventually 30 "the published port" cluster client curl -sf -m 2 http://198.18.0.12:8055/
web=$(ctl service inspect --format '{{.ID}}' shop_web) client=$(ctl service inspect --format '{{.ID}}' shop_client)

is_mapped() {
  fetch "$token" /swarmd/connections | jq -e --arg web "$web" --arg client "$client" \
    '[.Edges[] | select(.To == $web and any(.Ports[]; . == "80/tcp")) | .From] | sort ==
      ([$client, "other", "outside"] | sort)'
}
eventually 60 "the map has the three clients of shop_web" is_mapped
is_charted() {
  fetch "$token" "/swarmd/usage/history?service=$web" | jq -e '[.CPU, .Memory, .ConnectionRate] | all(max > 0)'
}
eventually 60 "the history of shop_web" is_charted
has_usage() { fetch "$token" /swarmd/usage | jq -e '[.Nodes, .Services] | map(length) == [4, 2]'; }
eventually 30 "the usage of four nodes and two services" has_usage

ctl token rm "$(sed -n 's/.*token rm //p' <<<"$link")" >/dev/null
stream_status=0
wait "$watcher" || stream_status=$?
# 28 is curl's own timeout.
[ "$stream_status" != 28 ] || fail "the stream outlived its token"
if grep -q hidden "$CLUSTER_DIR/watch"; then fail "the stream shows a service outside the token's stack"; fi

ctl service rm shop_web shop_client hidden >/dev/null
eventually 60 "the network is removed" ctl network rm mapped
restart "$manager"
