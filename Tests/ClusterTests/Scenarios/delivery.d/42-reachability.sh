# nginx and Flask with a new user's mistakes: each deployment must name the cause, and keep what works.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root
has_program micromamba "reachability" || exit 0
# shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh
source "$root/Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/reachability/image.sh
source "$parts/reachability/image.sh"
cd "$work" || exit
image=$registry/web:1
import_web_image "$image"
enable_edge --reset --acme-directory none --plain-http --trusted-proxy 198.18.0.200 --constraint node.hostname==node1

# service NAME COMMAND KEYS [DEPLOY-KEYS]: one line of a stack file.
service() {
  echo "  $1: {image: '$image', command: '$2', stop_signal: SIGKILL, $3,"
  echo "    deploy: {placement: {constraints: [node.hostname==node1]}, ${4:-}}}"
}
# route NAME PORT [FIELD=VALUE]: the labels of NAME.example.com.
route() {
  echo "labels: [traefik.enable=true, 'traefik.http.routers.$1.rule=Host(\`$1.example.com\`)'," \
    "traefik.http.services.$1.loadbalancer.server.port=$2${3:+, traefik.http.routers.$1.$3}]"
}
stack() { printf '%s\n' 'networks: {edge: {external: true}}' services: && cat; }
# timed FILE CMD...: writes CMD's output and status to FILE, each line with the seconds since its start.
timed() {
  local start=$SECONDS line
  { "${@:2}" 2>&1 && echo "status 0" || echo "status $?"; } |
    while IFS= read -r line; do echo "$((SECONDS - start)) $line"; done >"$1"
}
says() { finds -E -e "$2" "$1" || fail "'$2' is not in: $(cat "$1")"; }
says_soon() { says "$1" "^([12]?[0-9]|30) .*$2"; }
deploy() { timed "$1.out" ctl stack deploy --resolve-image never --wait --timeout 200s -c "$1.yml" "${@:2}" "$1"; }
verdict() { ctl service ls --filter "name=$1" --format '{{.Verdict}}'; }
has_verdict() { [ "$(verdict "$1")" = "$2" ]; }
get() { cluster client curl -fsSk "$@"; }
on_edge='networks: [edge]'

echo "services that work (at $SECONDS s)"
{
  service secure 'site 80' "$on_edge" "$(route secure 80 entrypoints=websecure)"
  service plain 'site 80' "$on_edge" "$(route plain 80 entrypoints=web)"
  service app 'app --host 0.0.0.0' "ports: ['8085:5000'], x-swarmd: {update.deadline: 20s, ready.http: 5000/}" \
    'update_config: {order: start-first, failure_action: rollback, monitor: 1s}, rollback_config: {monitor: 1s}'
  service private 'site 80' "shm_size: 128m, x-swarmd: {health.http: 9000/}, healthcheck: {interval: 2s},
    ports: ['127.0.0.1:8086:80', '8087:80', {host_ip: 127.0.0.1, published: 8088, target: 80, mode: host}]"
} | stack >good.yml
deploy good
says good.out 'status 0'
says good.out 'https://secure.example.com +good_secure +listening +self-signed'
says good.out ' 127.0.0.1:8086/tcp +good_private +listening'
! finds -iE 'warning|will not work' good.out || fail "a working stack has warnings: $(cat good.out)"
is "the verdicts" "healthy running healthy running" "$(verdict good_ | xargs)"
eventually 30 "the route on websecure" get https://secure.example.com/
is "a plain route" "nginx http 198.18.0.200" "$(get http://plain.example.com/)"
forwarded=(-H 'X-Forwarded-Proto: https' -H 'X-Forwarded-For: 192.0.2.7' http://secure.example.com/)
is "a visitor behind the proxy" "nginx https 192.0.2.7, 198.18.0.200" "$(get "${forwarded[@]}")"
is "a visitor of the proxy without TLS" 301 "$(get -o /dev/null -w '%{http_code}' http://secure.example.com/)"
is "a client that poses as the proxy" 301 "$(cluster run 2 curl -s -o /dev/null -w '%{http_code}' "${forwarded[@]}")"
is "the proxy's request for an unknown host" 404 \
  "$(cluster client curl -s -o /dev/null -w '%{http_code}' "${forwarded[@]:0:2}" http://other.example.com/api/rawdata)"
for port in 8086 8088; do
  cluster run 1 curl -q -fsS -m 10 -o /dev/null http://127.0.0.1:$port/
  refused "connect" get http://node1:$port/
done
get -o /dev/null http://node1:8087/
ctl service exec good_private df -k /dev/shm | finds 131072 || fail "shm_size is not applied"

echo "an update that listens only on loopback (at $SECONDS s)"
timed update.out ctl service update --no-resolve-image --args app good_app &
update=$!
while kill -0 $update 2>/dev/null; do is "the old version" flask "$(get http://node1:8085/)" && sleep 1; done
says_soon update.out 'port 5000 only at 127.0.0.1'
says update.out 'rolled back.*only at 127.0.0.1'
says update.out 'status 1'

echo "a stack of mistakes (at $SECONDS s)"
{
  service loopback app "ports: ['8081:5000']"
  service port 'site 8000' "ports: ['8082:80']"
  service ipv6 'site [::]:80' "ports: ['8083:80']"
  service optional 'site 80' "ports: ['8084:80', '8443:443']"
  service labels 'site 80' "$on_edge, $(route labels 80)"
  service network 'site 80' 'init: false' "$(route network 80)"
  service entry 'site 80' "$on_edge" "$(route entry 80 entrypoints=secure)"
  service middleware 'site 80' "$on_edge" "$(route middleware 80 middlewares=login)"
  service typo 'site 80' "$on_edge" "$(route typo 80 tls.optons=x)"
} | stack >bad.yml
# A server on loopback has until the timeout.
deploy bad --timeout 75s
for cause in 'loopback.*only at 127.0.0.1' 'port.*not listen on port 80, but on 0.0.0.0:8000' 'ipv6.*without IPv4' \
  'labels.*deploy.labels' 'network.*no network of the edge' 'entry.*no entry point' 'middleware.*login, which does not'; do
  says_soon bad.out "bad_$cause"
  is "the verdict of ${cause%%.*}" unreachable "$(verdict "bad_${cause%%.*}")"
done
says bad.out 'Warning: service bad_optional is running, although it does not listen on port 443'
says bad.out 'bad_typo is unreachable: Traefik has dropped'
says bad.out 'status 3'
is "the verdict in ps" unreachable "$(ctl service ps --format '{{.Verdict}}' bad_port)"
is "the explanation" "unreachable wrong-port" \
  "$(ctl explain --format json bad_port | jq -r '"\(.Verdict) \(.Findings[0].Reason)"')"
get http://node1:9323/metrics | finds '^swarmd_service_verdict.*bad_port.*verdict="unreachable"' || fail "no metric"
is "the tasks, none of them restarted" 9 "$(ctl stack ps -q bad | wc -l)"
ctl stack rm bad >/dev/null

echo "Docker's client, and a corrected label (at $SECONDS s)"
label=traefik.http.services.late.loadbalancer.server.port
timed docker.out docker service create --no-resolve-image --name late --network edge --stop-signal SIGKILL \
  --constraint node.hostname==node1 --update-monitor 1s -l traefik.enable=true -l $label=8080 "$image" site 80
says_soon docker.out "no router's rule leads to it"
says_soon docker.out "does not listen on port 8080, but on 0.0.0.0:80"
ctl service update -d --label-add $label=80 --label-add "traefik.http.routers.late.rule=Host(\`late.example.com\`)" late >/dev/null
eventually 30 "the corrected route" has_verdict late running

echo "a wait without a quorum (at $SECONDS s)"
cluster ctl 3 image import - "$registry/unseen:1" <"$CLUSTER_DIR/busybox.tar" >/dev/null
timed wait.out ctl service update --no-resolve-image --update-monitor 10s --env-add A=1 late &
update=$!
eventually 30 "the update begins" grep progress wait.out
for node in 2 3; do cluster stop $node TERM >/dev/null; done
eventually 30 "the outage shows" grep "Still waiting" wait.out
cluster start 2 >/dev/null
wait $update
says wait.out 'Service late converged'

echo "an image on a silent manager (at $SECONDS s)"
create unseen --constraint node.hostname==node1 --restart-delay 1s "$registry/unseen:1" /bin/sleep 1000
has_reason() { api 1 /tasks | jq -r '.[].Status.Reason' | finds -x "$1"; }
eventually 60 "the failed lookup" has_reason image-lookup-failed
! ctl service ps --no-trunc unseen | finds "No such image" || fail "the image was called missing"
cluster start 3 >/dev/null
eventually 60 "the image arrives" runs unseen 1
await_healthy

ctl service rm late unseen >/dev/null
ctl edge disable >/dev/null
ctl stack rm --wait good >/dev/null
eventually 60 "the edge's network is free" ctl network rm edge
