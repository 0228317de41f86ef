# The template `forwardauth` with oauth2-proxy and a real provider, and the dashboard of Traefik's and Envoy's requests.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root
# shellcheck source=Scripts/lib.d/envoy.sh
source "$root/Scripts/lib.d/envoy.sh"
has_program micromamba "the sign-in at the edge" && has_envoy "the sign-in and the dashboard of requests" || exit 0
# shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh
source "$root/Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh"
cd "$work" || exit
observe=$parts/../observe.d site=https://private.example.com
enable_edge --reset --acme-directory none --constraint node.hostname==node1 --detach
deploy() { ctl stack deploy --resolve-image never "$@" >output 2>&1 || fail "$(cat output)"; }

monitoring=$(template monitoring)
sed 's/_interval: 15s/_interval: 1s/' "$monitoring/prometheus.yml" >prometheus.yml
loader=/lib64
[ -d $loader ] || loader=/lib
GRAFANA_PASSWORD=test PROMETHEUS_ADDRESS=198.18.0.0/24 LOADER_DIRECTORY=$loader PROMETHEUS_CONFIG=$work/prometheus.yml \
  deploy -c "$monitoring/stack.yml" -c "$observe/metrics/stand-ins.yml" monitoring
import_envoy_image 2
mesh=$(template mesh)/stack.yml
echo "services:" >placed.yml
for name in web api api-next; do
  echo "  $name: {deploy: {replicas: 1, placement: {constraints: [node.hostname==node2]}}}" >>placed.yml
done
deploy -c "$mesh" -c placed.yml mesh

echo "the sign-in (at $SECONDS s)"
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=provider -addext subjectAltName=IP:198.18.0.200 \
  -keyout key.pem -out cert.pem 2>/dev/null
users() { PYTHONPATH=$root/Scripts/bench.d:$observe/sign-in cluster client python3 -B "$helpers/users.py" "$work" "$@"; }
users serve $site/oauth2/callback >provider.log 2>&1 || fail "the provider does not start"
servers+=("$(grep -xE '[0-9]+' provider.log)")
cat >stand-ins.yml <<YAML
services:
  web:
    image: busybox:latest
    command: [httpd, -f, -p, "8080", -h, /site]
    stop_signal: SIGKILL
    configs: [{source: page, target: /site/cgi-bin/index.cgi, mode: 0755}]
    x-swarmd: {mesh: {port: 8080}}
    deploy: {placement: {constraints: [node.hostname==node2]}}
  auth:
    # That image has the loader.
    image: $EDGE_IMAGE
    entrypoint: [/oauth2-proxy, --provider-ca-file=/ca.pem, --scope=openid, --skip-claims-from-profile-url]
    user: "65532"
    stop_grace_period: 1s
    deploy: {placement: {constraints: [node.hostname==node1]}}
    volumes: ["$(conda_program oauth2-proxy):/oauth2-proxy:ro", "$work/cert.pem:/ca.pem:ro"]
configs:
  page:
    content: |
      #!/bin/sh
      printf 'Content-Type: text/plain\r\n\r\nhello %s' "\$\$HTTP_X_AUTH_REQUEST_EMAIL\$\$HTTP_X_FORWARDED_CLIENT_CERT"
YAML
ctl policy set --level privileged --share network:edge private >/dev/null
DOMAIN=private.example.com ISSUER=https://198.18.0.200:4593/api/oidc CLIENT_ID=swarm CLIENT_SECRET=secret-of-the-client \
  EMAIL_DOMAIN=example.com COOKIE_SECRET=$(head -c 24 /dev/urandom | base64) \
  as "$(ctl token create -q --role deployer --stack private team)" \
  deploy --wait --timeout 90s -c "$(template forwardauth)/stack.yml" -c stand-ins.yml private

# browse USER CURL-ARGS...: with that user's cookies.
browse() { cluster client curl -sk -b "$work/$1.jar" -c "$work/$1.jar" "${@:2}"; }
answer() { browse "$@" -o /dev/null -w '%{http_code} %{redirect_url}'; }
gets() { answer "$1" $site/ "${@:3}" | finds "^$2"; }
sign_in() { answer "$1" "$(users "$1" "$(answer "$1" "$site/orders/?page=2" | cut -d' ' -f2)")"; }
eventually 30 "a stranger is sent to the provider" gets stranger '302 https://198.18.0.200:4593/'
named=(-H 'X-Auth-Request-Email: olivia@example.com' -H 'X_Auth_Request_Email: olivia@example.com')
named+=(-H 'X-Forwarded-Client-Cert: forged' -H 'X_Forwarded_client-Cert: forged')
gets stranger 302 "${named[@]}" -H 'X-Forwarded-Uri: /ping' -A GoogleHC/1.0 || fail "headers replace the sign-in"
answer stranger $site/ping | finds ^302 || fail "a path of oauth2-proxy is open in the application"
is "the page after the sign-in" "302 $site/orders/?page=2" "$(sign_in alice)"
is "the user" "hello alice@example.com" "$(browse alice $site/ "${named[@]}")"
is "a user of another domain" "403 " "$(sign_in guest)"
gets guest 302 || fail "a refused user has a session"
address=$(api 1 /services/private_web | jq -r '.Endpoint.VirtualIPs[0].Addr | split("/")[0]')
refused "curl: .28" cluster enter 1 "$(ctl ps -q -f name=private_auth | tail -1)" curl -q -sS -m 1 "http://$address:8080/"

echo "the dashboard (at $SECONDS s)"
has_data() {
  # The mesh refuses this call, and measures it.
  ! ctl service exec mesh_api wget -qO- http://api/ &&
    gets alice 200 && ctl service exec mesh_web sh -c 'wget -q http://api/broken; wget -qO- http://api/' &&
    cluster client python3 -B "$observe/metrics/check.py" dashboards http://198.18.0.11:9090 \
      "$monitoring/dashboards/requests.json" stack=mesh service=mesh_api route=private@swarm
}
(eventually 60 "data for every query" has_data) || has_data
errors=$(jq -r '.panels[] | select(.title == "Outbound errors (5xx)") | .targets[0].expr' "$monitoring/dashboards/requests.json" |
  sed 's/[$]stack/mesh/g; s/[$]service/mesh_web/g; s/[$]__rate_interval/2m/g')
has_errors() {
  has_data && cluster client curl -sfG --data-urlencode "query=($errors) > 0 < 1" http://198.18.0.11:9090/api/v1/query | finds mesh_web
}
eventually 20 "the injected errors" has_errors

echo "without oauth2-proxy (at $SECONDS s)"
ctl service scale -d private_auth=0 >/dev/null
eventually 30 "an error without a task" gets alice 500
ctl service rm private_auth >/dev/null
gets stranger 500 || fail "the application is open without the service"

ctl edge disable >/dev/null
ctl stack rm --wait private monitoring mesh >/dev/null
ctl token rm team >/dev/null
ctl policy rm private >/dev/null
eventually 60 "the edge's network is free" ctl network rm edge
