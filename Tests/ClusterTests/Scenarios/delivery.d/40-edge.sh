# Two teams on the edge, with real Traefik, lego and keepalived, and an ACME test server.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root
has_program micromamba "the edge" || exit 0
# shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh
source "$root/Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/floating.sh
source "$helpers/floating.sh"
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

# The guide's stack gets that application, and the reference's recipes.
work=guide blocks traffic.md "The HTTPS edge" yaml
work=guide blocks traffic.md "The HTTPS edge" console
sed -i -e 's,image: .*,image: shop/web,' -e '/^ *\(command\|init\):/d' guide/yaml/1
grep -hE '^\$ swarmctl (edge enable|policy set --default)' guide/console/* | cut -c 3- >guide/enable
blocks reference/traffic.md Recipes yaml
work=recipes blocks reference/traffic.md Recipes sh
work=takeover blocks reference/traffic.md "Replacing \`Compose/edge\`" sh
cat >yaml/collector <<'YAML'
# Compose/edge/stack.yml
services: {traefik: {extra_hosts: ["collector.example.com:198.18.0.200"]}}
YAML
for version in 1 2; do
  cat >yaml/api-v$version <<YAML
# shop.yml
services:
  api-v$version:
    image: shop/api:$version
    networks: [edge]
    deploy:
      labels: {traefik.enable: "true", traefik.http.services.api-v$version.loadbalancer.server.port: 8080}
YAML
done
/usr/bin/python3 -B "$helpers/merge.py" guide/yaml/1 yaml/*
sed -i "s,image: ,&$registry/," shop.yml
SHOP_USERS=$(htpasswd -nbB ada secret)
export SHOP_USERS

manual_step() { DOCKER_HOST=$(cluster sock 1) cluster client timeout 400 bash -e "$1" >output 2>&1 || fail "$(cat output)"; }
deploy() { ctl stack deploy --resolve-image never --wait --timeout 120s -c "$1" "$2" >output 2>&1 || fail "$2: $(cat output)"; }
shop=$(ctl token create -q --role deployer --stack shop shop-ci)
blog=$(ctl token create -q --role deployer --stack blog blog-ci)

# get PATH [CURL-ARGS...]: the body of a request, or of several if the path has a range.
get() { cluster client curl -sS "${@:2}" "https://shop.example.com$1"; }
status_of() { get "$@" -o /dev/null -w '%{http_code}\n'; }
answers() { [ "$(get "$1")" = "$2" ]; }
counted() { sort | uniq -c | xargs; }
# certificate HOST [NODE]: the fingerprint of what the node serves.
certificate() {
  cluster client timeout 10 openssl s_client -connect "198.18.0.1${2:-1}:443" -servername "$1" </dev/null 2>/dev/null |
    openssl x509 -noout -fingerprint -sha256
}
# serves ADDRESS HOST...: six new connections for each host succeed, so that every task gets some.
serves() {
  local host
  for host in "${@:2}"; do
    cluster client curl -q -fsS -m 3 --fail-early --http1.1 -H 'Connection: close' --cacert "$work/root.pem" \
      --connect-to "::$1:" "https://$host/?[1-6]" >/dev/null || return 1
  done
}
# listed HOST FIELD PATTERN: a field of `edge ls` matches.
listed() { ctl edge ls --format "{{.Host}} {{.$2}}" | awk -v host="$1" '$1 == host' | cut -d' ' -f2- | finds -E "$3"; }
route() { echo "traefik.http.routers.$1.rule=Host(\`$2\`)"; }
# site NAME ROUTER HOST [FLAGS...]: a routed service, in the stack that its name begins with.
site() {
  create "$1" --network edge --ready-tcp 8080 -l "com.docker.stack.namespace=${1%_*}" -l traefik.enable=true \
    -l "$(route "$2" "$3")" -l "traefik.http.services.$2.loadbalancer.server.port=8080" "${@:4}" $registry/shop/web
}
relabel() { ctl service update --detach --label-add "$2" "$1" >/dev/null; }

echo "Compose/edge, and the takeover (at $SECONDS s)"
deploy Compose/edge/stack.yml edge
ctl policy set --default --share network:edge >/dev/null
as "$shop" deploy shop.yml shop
eventually 90 "a certificate that verifies" answers / "web 198.18.0.200"
first=$(certificate shop.example.com)
node=$(ctl service ps --filter desired-state=running --format '{{.Node}}' edge_traefik | sed 's/^node//')
is_saved() { api 1 /swarmd/edge-certificates/import -d '{"Service": "edge_traefik"}' | finds shop.example.com; }
eventually 30 "the swarm has the old edge's file" is_saved
pid=$(cluster ctl "$node" container inspect --format '{{.State.Pid}}' "$(cluster ctl "$node" ps -q -f name=edge_traefik)")
is "the role of Traefik's socket" viewer \
  "$(curl -q -s -m 10 --unix-socket "/proc/$pid/root/var/run/docker.sock" http://engine/swarmd/whoami | jq -r .Role)"
refused "add .--replace edge_traefik" enable_edge
manual_step takeover/sh/1
finds -x shop.example.com output || fail "the takeover imported nothing: $(cat output)"
tasks=$(ctl service ps -q --filter desired-state=running edge)
manual_step guide/enable
is "the tasks after the command is repeated" "$tasks" "$(ctl service ps -q --filter desired-state=running edge)"
for node in 1 2 3; do is "the certificate on node $node" "$first" "$(certificate shop.example.com $node)"; done

echo "the edge's tasks are replaced (at $SECONDS s)"
ctl service update --detach --update-parallelism 0 --update-monitor 1s edge >/dev/null
start_load shop.example.com
manual_step recipes/sh/1
three_edges() { [ "$(ctl service ps --format '{{.CurrentState}}' edge | grep -c ^Running)" = 3 ]; }
eventually 60 "the old tasks stop" three_edges
is "the results while the edge is replaced" "200 web 198.18.0.200" "$(stop_load)"
for task in $tasks; do
  is "the exit status of an old task" 0 "$(api 1 "/tasks/$task" | jq .Status.ContainerStatus.ExitCode)"
  if cluster logs 1 | finds "drain.timeout has passed.*$task"; then fail "the old edge stopped with busy connections"; fi
done
is "the certificates issued" 1 "$(orders)"

echo "a second team (at $SECONDS s)"
as "$blog" site blog_web blog blog.example.com --mode global
serve slow-server /usr/bin/python3 -B "$helpers/slow.py" serve
site slow_web slow slow.example.com --external-addresses 198.18.0.200
for node in 1 2 3; do eventually 60 "the new hosts on node $node" serves 198.18.0.1$node {blog,slow}.example.com; done
# These last through all that follows.
serve slow /usr/bin/python3 -B "$helpers/slow.py" call "$work"
refused 'host "shop.example.com", which is not part' as "$blog" site blog_host other shop.example.com
refused 'router "shop", which is not part' as "$blog" site blog_router shop other.example.com
refused "not found" as "$blog" ctl edge certificate renew shop.example.com
is "a team's list" "blog.example.com blog acme" "$(as "$blog" ctl edge ls --format '{{.Host}} {{.Owner}} {{.Certificate}}')"
is "the keys without the task's password" 403 "$(cluster enter 1 "$(ctl ps -q -f name=^edge)" \
  curl -q -s -m 10 -o /dev/null -w '%{http_code}' http://127.0.0.1:8083/certificates)"

# Admission lets an admin do all of this.
site bad_name shop blog.example.com --replicas 0 -l "$(route shop blog.example.com) && Path(\`/empty/\`)"
site bad_key key key.example.com --replicas 0 -l 'traefik.http.routers.key].priority=1'
site bad_field field blog.example.com --replicas 0 -l traefik.http.middlewares.field.headers.unknown=1
is_unavailable() { [ "$(status_of /empty/ -H 'Host: blog.example.com')" = 503 ]; }
eventually 30 "status 503 without a task" is_unavailable
serves 198.18.0.11 {shop,blog}.example.com || fail "a bad route has affected the others"
listed key.example.com Error "cannot read the key" || fail "the bad key is not reported"
eventually 30 "the bad field is reported" listed blog.example.com Error "dropped the router field"
# The swarm's own review does not find this mistake.
relabel bad_field "$(route field blog.example.com) && PathRegexp(\`/[z-a]\`)"
ctl service update --detach --label-rm traefik.http.middlewares.field.headers.unknown bad_field >/dev/null
eventually 30 "Traefik's reason" listed blog.example.com Error "refuses the router field.*character class range"
listed shop.example.com Error '^$' || fail "a good route has an error"
ctl service rm bad_key bad_field bad_name >/dev/null

is "the address with a client's own header" "web 198.18.0.200" "$(get / -H 'X-Forwarded-For: 192.0.2.1')"
is "plain HTTP" "301 https://shop.example.com/a" \
  "$(cluster client curl -s -o /dev/null -w '%{http_code} %{redirect_url}' http://shop.example.com/a)"
is "a service without a rule" 404 "$(status_of / -H 'Host: shop-api-v1')"

echo "the recipes (at $SECONDS s)"
# A reload starts Traefik's counts again.
is_gone() { [ "$(status_of /empty/ -H 'Host: blog.example.com')" = 200 ]; }
eventually 30 "the removed routes are gone" is_gone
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

echo "a canary, and a rolling update (at $SECONDS s)"
ctl service update --quiet --no-resolve-image --image $registry/shop/api:2 --update-monitor 1s --canary-steps 10%:manual \
  shop_web >/dev/null
has_canary() { get '/?[1-20]' | finds api:2; }
eventually 30 "the canary gets requests" has_canary
share=$(get '/?[1-100]' | grep -c api:2)
((9 <= share && share <= 11)) || fail "a canary with 10 % got $share of 100 requests"
start_load shop.example.com
ctl service promote shop_web >/dev/null
old_task_stopped() { [ "$(ctl service ps --format '{{.Image}} {{.CurrentState}}' shop_web | grep -c 'web.* Running')" = 0 ]; }
eventually 60 "the old task stops" old_task_stopped
is "the results during the update" $'200 api:2 198.18.0.200\n200 web 198.18.0.200' "$(stop_load)"
eventually 30 "the collector has the span that called the service" \
  grep -x "edge $trace SPAN_KIND_CLIENT $span" collector.log

# shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/certificates.sh
source "$helpers/certificates.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/handover.sh
source "$helpers/handover.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/failures.sh
source "$helpers/failures.sh"

touch slow.stop
eventually 60 "the slow clients end" grep -E "^upload|Error" slow.log
is "the slow clients" "upload complete, WebSocket open" "$(cat slow.log)"

echo "fewer nodes, and disabling (at $SECONDS s)"
refused "no active node" enable_edge --constraint node.labels.mistyped==1
enable_edge --constraint node.hostname==node2
ctl edge disable >/dev/null
enable_edge
is "the edge's nodes" node2 "$(ctl service ps --format '{{.Node}}' edge)"
eventually 30 "the file's routes, through a node without Traefik" answers /orders/ "api:1 198.18.0.200"
# shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/update.sh
source "$helpers/update.sh"

ctl service rm blog_web slow_web >/dev/null
ctl edge disable >/dev/null
ctl stack rm --wait shop >/dev/null
eventually 60 "the edge's network is free" ctl network rm edge
ctl stack rm --wait edge >/dev/null
ctl config rm edge-routes-1 >/dev/null
ctl token rm shop-ci blog-ci >/dev/null
ctl policy rm --default >/dev/null
