#!/usr/bin/env bash
# Docker's socket and data directory lead to ours, for containers and on the host, also after a restart.
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$(dirname "$0")/common.sh"
export DAEMON_ARGS="--group 4321"
cluster up 1 >/dev/null
socket=$CLUSTER_DIR/n1/swarmd.sock
is "the socket's group and mode" "4321 660" "$(stat -c '%g %a' "$socket")"
is "the engine that Docker's client finds by itself" node1 \
  "$(on_host 1 env -u DOCKER_HOST DOCKER_CONFIG="$CLUSTER_DIR/none" docker info --format '{{.Name}}')"

# engine_in CONTAINER PATH: the name of the engine that answers on a socket in the container.
engine_in() {
  local pid
  pid=$(docker inspect --format '{{.State.Pid}}' "$(docker ps -q -f "name=$1")")
  python3 - "$pid" "$2" <<'PYTHON'
import json, os, socket, sys
os.chroot(f"/proc/{sys.argv[1]}/root")
client = socket.socket(socket.AF_UNIX)
client.settimeout(5)
client.connect(sys.argv[2])
client.sendall(b"GET /info HTTP/1.0\r\n\r\n")
print(json.loads(client.makefile("rb").read().partition(b"\r\n\r\n")[2])["Name"])
PYTHON
}
reaches_swarmd() {
  [ "$(engine_in t_tool /var/run/docker.sock)" = node1 ] && [ "$(engine_in t_tool /host/run/docker.sock)" = node1 ] &&
    [ "$(engine_in direct /api.sock)" = node1 ]
}

cat >"$CLUSTER_DIR/stack.yml" <<YAML
services:
  tool:
    image: busybox:latest
    command: [sh, -c, "echo stored >/data/text; exec sleep 1000"]
    stop_signal: SIGKILL
    volumes:
      - data:/data
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - /var/run:/host/run:ro
      - /var/lib/docker/volumes:/volumes:ro
      - /var/lib/docker/:/docker:ro
      - /var/lib/docker/containers:/var/lib/docker/containers:ro
  web:
    image: busybox:latest
    command: [sh, -c, "mkdir /www; hostname >/www/index.html; exec httpd -f -p 80 -h /www"]
    hostname: "web{{.Task.Slot}}"
    stop_signal: SIGKILL
    deploy:
      labels:
        - traefik.enable=true
        - traefik.http.routers.web.rule=PathPrefix(\`/\`)
        - traefik.http.services.web.loadbalancer.server.port=80
YAML
traefik=''
if has_program micromamba "Traefik"; then
  traefik=$(conda_program traefik)
  mkdir "$CLUSTER_DIR/lib"
  # The image has no dynamic loader, and ldd names one only for a program that uses libraries.
  { ldd "$traefik"; ldd /bin/sh; } | grep -o '/[^ ]*' | sort -u | xargs cp -t "$CLUSTER_DIR/lib"
  cat >>"$CLUSTER_DIR/stack.yml" <<YAML
  traefik:
    image: busybox:latest
    entrypoint: [sh, -c, 'exec /libraries/ld-* --library-path /libraries /traefik "\$\$@"', traefik]
    command:
      - --providers.swarm.exposedByDefault=false
      - --providers.swarm.refreshSeconds=1s
      - --providers.providersThrottleDuration=100ms
      - --entryPoints.web.address=:80
      - --global.checkNewVersion=false
    stop_signal: SIGKILL
    ports: ["8080:80"]
    x-swarmd: {api: {role: viewer}}
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - $traefik:/traefik:ro
      - $CLUSTER_DIR/lib:/libraries:ro
YAML
fi
echo "volumes: {data: {}}" >>"$CLUSTER_DIR/stack.yml"
ctl stack deploy --resolve-image never -c "$CLUSTER_DIR/stack.yml" t >/dev/null
docker run -d --name direct --stop-signal KILL -v "$socket:/api.sock" busybox:latest sleep 1000 >/dev/null
eventually 30 "the tool's task" runs t_tool 1
reaches_swarmd || fail "a mounted socket does not lead to swarmd"
tool=$(docker ps -q --no-trunc -f name=t_tool)
eventually 5 "a volume below /var/lib/docker/volumes" docker exec "$tool" grep stored /volumes/t_data/_data/text
docker exec "$tool" test -d "/docker/containers/$tool" || fail "/var/lib/docker does not show the containers"
docker exec "$tool" test -f "$(docker inspect --format '{{.LogPath}}' "$tool")" || fail "LogPath is not in the container"
is "the source that inspect shows" /var/run/docker.sock \
  "$(docker inspect "$tool" | jq -r '.[0].Mounts[] | select(.Destination == "/var/run/docker.sock").Source')"
routes_to() { [ "$(cluster client curl -s -m 2 http://198.18.0.11:8080/)" = "$1" ]; }
[ -z "$traefik" ] || eventually 60 "Traefik's route" routes_to web1

before=$(pids)
cluster stop 1 KILL
cluster start 1
eventually 15 "the mounted sockets after a restart" reaches_swarmd
is "the containers after a restart" "$before" "$(pids)"
docker exec "$tool" chmod 666 /var/run/docker.sock 2>/dev/null && fail "the socket's mount is no longer read-only"
if [ -n "$traefik" ]; then
  docker service scale -d t_web=2 >/dev/null
  eventually 90 "Traefik's route to a new task after a restart" routes_to web2
fi

# Another engine takes the host's path, as dockerd does when it starts. It keeps it, and containers keep ours.
other='printf "HTTP/1.0 200 OK\r\n\r\n{\"Name\": \"other\"}"'
echo "sed -n '/^.\$/q'; $other" >"$CLUSTER_DIR/other"
nsenter -t "$(cat "$CLUSTER_DIR/n1/holder.pid")" -m -n -- \
  socat UNIX-LISTEN:/run/docker.sock,unlink-early,fork EXEC:"sh $CLUSTER_DIR/other" >/dev/null 2>&1 &
host_has_other() { on_host 1 curl -s -m 2 --unix-socket /var/run/docker.sock http://engine/info | finds other; }
eventually 5 "the other engine" host_has_other
eventually 15 "the mounted sockets beside another engine" reaches_swarmd
cluster stop 1 TERM
cluster start 1
eventually 15 "the mounted sockets after a restart beside another engine" reaches_swarmd
host_has_other || fail "swarmd took the other engine's socket"
docker service update -d --force --no-resolve-image t_tool >/dev/null
is_replaced() { [ "$(docker ps -q --no-trunc -f name=t_tool | grep -vc "$tool")" = 1 ]; }
eventually 30 "a new task" is_replaced
reaches_swarmd || fail "a new task reaches the other engine"
kill $!

# A WebSocket client talks to a container.
docker run -d -i --name echo busybox:latest sh -c 'echo early; exec cat' >/dev/null
has_logged() { docker logs echo | finds early; }
eventually 10 "the container's first line" has_logged
/usr/bin/python3 - "$socket" <<'PYTHON' || fail "attaching over a WebSocket"
import socket, sys, websocket
peer = socket.socket(socket.AF_UNIX)
peer.connect(sys.argv[1])
peer.settimeout(20)
url = "ws://engine/v1.44/containers/echo/attach/ws?stream=1&logs=1&stdin=1&stdout=1"
client = websocket.create_connection(url, socket=peer)
assert client.recv() == b"early\n"
client.ping("there?")
assert client.recv_data(control_frame=True) == (websocket.ABNF.OPCODE_PONG, b"there?")
text, answer = b"0123456789" * 7000 + b"\n", b""
client.send_binary(text)
while len(answer) < len(text):
    answer += client.recv()
assert answer == text
client.close()
PYTHON
docker rm -f echo direct >/dev/null
docker system prune --force >/dev/null || fail "docker system prune"

# Ansible disconnects all that a network lists before it removes the network.
docker stack rm t >/dev/null
docker network disconnect --force ingress ingress-endpoint || fail "disconnecting the ingress endpoint"
remove_ingress() { echo y | docker network rm ingress; }
eventually 30 "removing the ingress network" remove_ingress

# A swarm starts with the operator's RSA root, and a node joins under it.
docker swarm leave --force >/dev/null
openssl genrsa -traditional -out "$CLUSTER_DIR/root.key" 2048 2>/dev/null
openssl req -x509 -new -key "$CLUSTER_DIR/root.key" -days 800 -subj /CN=company -out "$CLUSTER_DIR/root.pem"
jq -n --rawfile cert "$CLUSTER_DIR/root.pem" --rawfile key "$CLUSTER_DIR/root.key" \
  '{ListenAddr: "0.0.0.0:2377", ForceNewCluster: true, Spec: {CAConfig: {SigningCACert: $cert, SigningCAKey: $key}}}' |
  curl -fsS --unix-socket "$socket" --json @- http://engine/swarm/init >/dev/null
is "the swarm's root" "$(cat "$CLUSTER_DIR/root.pem")" "$(docker swarm ca)"
curl -fsS --unix-socket "$socket" http://engine/swarm | finds 'PRIVATE KEY' && fail "the API shows the root's key"
cluster add 2 >/dev/null
cluster docker 2 swarm join --token "$(docker swarm join-token -q worker)" 198.18.0.11:2377 >/dev/null

docker swarm init --force-new-cluster --autolock | finds SWMKEY- || fail "a forced new cluster has no unlock key"
cluster stop 1 TERM
cluster start 1
is "the state after a restart" locked "$(docker info --format '{{.Swarm.LocalNodeState}}')"
