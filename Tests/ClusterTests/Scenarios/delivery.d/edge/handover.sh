# A part of 40-edge.sh: a team's host passes to another service, in one deployment and under requests.
# shellcheck shell=bash disable=SC2154
echo "a host passes between services (at $SECONDS s)"
# wiki_stack ROUTED SERVICE...: the service `old` answers with "web", and `new` with "api:1".
wiki_stack() {
  local name labels
  local -A images=([old]=web [new]=api:1)
  printf '%s\n' 'networks: {edge: {external: true}}' services:
  for name in "${@:2}"; do
    labels="traefik.enable=true, '$(route wiki wiki.example.com)', traefik.http.services.wiki.loadbalancer.server.port=8080"
    [ "$name" = "$1" ] || labels=
    echo "  $name: {image: '$registry/shop/${images[$name]}', networks: [edge], x-swarmd: {ready: {tcp: 8080}},"
    echo "    deploy: {labels: [$labels], update_config: {monitor: 1ms}}}"
  done
}
wiki=$(ctl token create -q --role deployer --stack wiki wiki-ci)
wiki_stack old old >wiki.yml
as "$wiki" deploy wiki.yml wiki
eventually 60 "the new host" serves 198.18.0.11 wiki.example.com
wiki_answers() { [ "$(cluster client curl -sS --connect-to ::198.18.0.11: https://wiki.example.com/)" = "$1 198.18.0.200" ]; }
start_load wiki.example.com
wiki_stack new old new >wiki.yml
as "$wiki" deploy wiki.yml wiki
eventually 30 "the host leads to the new service" wiki_answers api:1
wiki_stack old old new >wiki.yml
as "$wiki" deploy wiki.yml wiki
eventually 30 "the host leads to the old service again" wiki_answers web
is "the statuses while the host passes" 200 "$(stop_load | cut -d' ' -f1 | sort -u)"
ctl stack rm --wait wiki >/dev/null
ctl token rm wiki-ci >/dev/null
