# Compose/edge with real Traefik and an ACME test server: the recipes of the manual, and the loss of the edge's node.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root
command -v micromamba >/dev/null || { echo "skipped: micromamba is missing, so there is no Traefik"; exit 0; }
# shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh
source "$root/Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh"
cd "$work" || exit
serve collector "${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/swarmd/test-libraries/bin/python3" -B "$helpers/collector.py"

# The application answers with its image's name and what the edge tells it, and logs each path.
mkdir -p app/site/cgi-bin
cat >app/site/cgi-bin/index.cgi <<'SCRIPT'
#!/bin/sh
echo "served $REQUEST_URI" >&2
printf 'Content-Type: text/plain\r\n\r\n'
case $REQUEST_URI in /trace/) echo "$HTTP_TRACEPARENT" ;; *) echo "$(cat /name) $HTTP_X_FORWARDED_FOR" ;; esac
SCRIPT
printf '#!/bin/sh\ntrap exit TERM\nhttpd -f -p 8080 -h /site &\nwait\n' >app/serve
chmod +x app/serve app/site/cgi-bin/index.cgi
for image in web api:1 api:2; do
  echo $image >app/name
  import_image $registry/shop/$image app 'CMD ["/serve"]'
done

blocks traffic.md "The HTTPS edge" sh
blocks traffic.md "The HTTPS edge" yaml
cat >yaml/collector <<'YAML'
# Compose/edge/stack.yml
services: {traefik: {extra_hosts: ["collector.example.com:198.18.0.200"]}}
YAML
/usr/bin/python3 -B "$helpers/merge.py" yaml/*
sed -i "s,image: ,&$registry/," shop.yml
SHOP_USERS=$(htpasswd -nbB ada secret)
export SHOP_USERS

# The edge starts on node 2 or 3, so that the test can kill its node and keep using node 1.
ctl node update --availability pause node1 >/dev/null
DOCKER_HOST=$(cluster sock 1) cluster client timeout 120 bash -e sh/1 >output 2>&1 || fail "the edge: $(cat output)"
ctl node update --availability active node1 >/dev/null
ctl stack deploy --resolve-image never --wait --timeout 120s -c shop.yml shop >output 2>&1 || fail "shop: $(cat output)"

# get PATH [CURL-ARGS...]: the body of a request, or of several if the path has a range.
get() { cluster client curl -sS "${@:2}" "https://shop.example.com$1"; }
status_of() { get "$@" -o /dev/null -w '%{http_code}\n'; }
answers() { [ "$(get "$1")" = "$2" ]; }
counted() { sort | uniq -c | xargs; }
certificate() {
  cluster client openssl s_client -connect 198.18.0.11:443 -servername shop.example.com </dev/null 2>/dev/null |
    openssl x509 -noout -fingerprint -sha256
}
edge_node() { ctl service ps --filter desired-state=running --format '{{.Node}}' edge_traefik | sed 's/^node//'; }

echo "a host name, HTTPS and the client's address (at $SECONDS s)"
eventually 90 "a certificate that verifies" answers / "web 198.18.0.200"
first=$(certificate)
is "the address with a client's own header" "web 198.18.0.200" "$(get / -H 'X-Forwarded-For: 192.0.2.1')"
is "plain HTTP" "301 https://shop.example.com/a" \
  "$(cluster client curl -s -o /dev/null -w '%{http_code} %{redirect_url}' http://shop.example.com/a)"
is "a service without a rule" 404 "$(status_of / -H 'Host: shop-api-v1')"
is "the readiness route from outside" 404 "$(status_of /ping -H 'Host: other.example.com')"
node=$(edge_node)
pid=$(cluster ctl "$node" container inspect --format '{{.State.Pid}}' "$(cluster ctl "$node" ps -q -f name=edge_traefik)")
is "the role of Traefik's socket" viewer \
  "$(curl -q -s -m 10 --unix-socket "/proc/$pid/root/var/run/docker.sock" http://engine/swarmd/whoami | jq -r .Role)"

echo "the recipes (at $SECONDS s)"
is "no password" 401 "$(status_of /admin/)"
is "a wrong password" 401 "$(status_of /admin/ -u ada:wrong)"
is "the right password" "web 198.18.0.200" "$(get /admin/ -u ada:secret)"

is "a burst" "200 200 200 200 200" "$(status_of '/search/[1-5]/' | xargs)"
status_of '/search/[1-5]/' | finds 429 || fail "requests beyond the burst were not limited"
is "another client's request" 200 \
  "$(cluster run 2 curl -s -o /dev/null -w '%{http_code}' https://shop.example.com/search/)"

both_versions() { [ "$(get '/api/[1-10]/' | sort -u | xargs)" = "api:1 198.18.0.200 api:2 198.18.0.200" ]; }
eventually 30 "both versions of the API" both_versions
is "the weights" "45 api:1 5 api:2" "$(get '/api/[1-50]/' | cut -d' ' -f1 | counted)"

is "the answers beside a mirror" "20 api:1" "$(get '/orders/[1-20]/' | cut -d' ' -f1 | counted)"
has_copies() { [ "$(ctl service logs shop_api-v2 2>&1 | grep -c 'served /orders/')" = 10 ]; }
eventually 30 "half of the requests at the mirror" has_copies

trace=0123456789abcdef0123456789abcdef
IFS=- read -r _ received span _ < <(get /trace/ -H "traceparent: 00-$trace-00000000000000ca-01")
is "the trace that the service received" $trace "$received"

echo "a rolling update behind the edge (at $SECONDS s)"
start_load shop.example.com
# Traefik refreshes its list of tasks later than this drain.min, as it can on a busy manager.
ctl service update --quiet --no-resolve-image --image $registry/shop/api:2 --update-monitor 1s --drain-min 100ms \
  --drain-timeout 60s shop_web >/dev/null
old_task_stopped() { [ "$(ctl service ps --format '{{.CurrentState}}' shop_web | grep -c ^Running)" = 1 ]; }
eventually 60 "the old task stops" old_task_stopped
is "the results during the update" $'200 api:2 198.18.0.200\n200 web 198.18.0.200' "$(stop_load)"
eventually 30 "the collector has the span that called the service" \
  grep -x "edge $trace SPAN_KIND_CLIENT $span" collector.log

echo "the edge's node dies (at $SECONDS s)"
cluster kill "$node"
eventually 120 "the edge on another node" answers / "api:2 198.18.0.200"
[ "$(edge_node)" != "$node" ] || fail "the edge is still on node $node"
is "the certificate after the node's death" "$first" "$(certificate)"
cluster start "$node" >/dev/null

echo "the edge is replaced (at $SECONDS s)"
old_edge=$(ctl service ps -q --filter desired-state=running edge_traefik)
start_load shop.example.com
ctl service update --quiet --no-resolve-image --force --update-monitor 1s edge_traefik >/dev/null
one_edge() { [ "$(ctl service ps --format '{{.CurrentState}}' edge_traefik | grep -c ^Running)" = 1 ]; }
eventually 60 "the old edge stops" one_edge
is "the results while the edge is replaced" "200 api:2 198.18.0.200" "$(stop_load)"
for node in 1 2 3; do
  if cluster logs $node | finds "drain.timeout has passed.*$old_edge"; then fail "the old edge stopped with busy connections"; fi
done
is "the certificate after an update" "$first" "$(certificate)"
is "the certificates issued" 1 "$(orders)"

ctl stack rm --wait shop >/dev/null
ctl stack rm --wait edge >/dev/null
