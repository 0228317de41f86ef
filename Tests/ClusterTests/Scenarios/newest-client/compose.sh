# Compose's everyday verbs, without builds.
# shellcheck shell=bash disable=SC2034,SC2154 # newest-client.sh reads `client`, and defines `work`.
client=$(conda_program docker-compose)
export COMPOSE_FILE=$work/compose.yml COMPOSE_PROJECT_NAME=home
cat >"$COMPOSE_FILE" <<'YAML'
x-small: &small {image: "busybox:latest", stop_signal: SIGKILL}
services:
  db:
    <<: *small
    command: sh -c 'echo stored >/data/index.html; echo ready; exec httpd -f -h /data'
    expose: [9000-9001]
    volumes: ["data:/data"]
    networks: {default: {ipv4_address: 10.33.0.100, aliases: [store]}}
    healthcheck: {test: "true", interval: 1h, start_period: 1m, start_interval: 200ms}
  web:
    <<: *small
    command: httpd -f
    environment: {WORD: "${WORD:-one}"}
    ports: ["80", "127.0.0.1::53/udp"]
    dns: [192.0.2.1]
    depends_on: {db: {condition: service_healthy}}
networks: {default: {ipam: {config: [{subnet: 10.33.0.0/24}]}}}
volumes: {data: {}}
YAML
shows 'home-web-1 Healthy' up --detach --wait
shows 'home-web-1 Running' up --detach
shows '^home-db-1 .*healthy.*9000-9001/tcp' ps
shows '"Health":"healthy"' ps --format json
shows '^home +running\(2\)' ls
shows '^home-db-1 +busybox +latest' images
shows home_data volumes
shows 'db-1 +\| .*Z ready' logs --timestamps --tail 1
shows 'httpd -f' top
shows '^0\.0\.0\.0:[0-9]+$' port web 80
shows home-web-1 stats --no-stream web
prints stored exec -T web wget -qO- http://store </dev/null
shows '^WORD=one$' run --rm -T --no-deps web env </dev/null
succeeds cp db:/data/index.html "$work/copy"
is "the copied file" stored "$(<"$work/copy")"
WORD=two shows 'home-web-1 Recreated' up --detach
WORD=two shows 'home-web-2 Started' scale web=2
for step in pause:paused unpause:running stop:exited start:running restart:running kill:exited; do
  succeeds "${step%:*}" web
  in_state() { [ "$(docker ps --all --filter name=home-web --format '{{.State}}' | uniq)" = "${step#*:}" ]; }
  eventually 10 "the state after compose ${step%:*}" in_state
done
# Compose reports the end of the stream as the error EOF.
run events --json --since 1h --until 0s || says '^EOF$' "the end of the events"
says '"action":"kill"' "the events"
shows 'home-web-2 Removed' rm --force web
shows 'home_data Removed' down --volumes
is "what Compose left" "" "$(docker ps --all --quiet --filter name=home)$(docker network ls --quiet --filter name=home)"
