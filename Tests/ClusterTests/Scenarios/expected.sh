# What the test suites of moby and of docker's SDK for Python ask of an engine, where ours once answered otherwise.
source "$(dirname "$0")/common.sh"
share_one_node
api() { curl -sS --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" -H 'Content-Type: application/json' "$@"; }
field() { docker inspect --format "$1" "$2"; }

echo "== labels are there to be added to, though none were given"
api http://d/secrets/create -d '{"Name":"plain","Data":"YQ=="}' >/dev/null
api http://d/configs/create -d '{"Name":"plain","Data":"YQ=="}' >/dev/null
docker network create -d overlay --attachable app >/dev/null
api http://d/services/create -d '{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"busybox:latest",
  "Command":["sleep","1000"],"DNSConfig":{"Nameservers":["1.2.3.4"]}}}}' >/dev/null
for kind in secrets configs services; do is "labels of $kind" '{}' "$(api "http://d/$kind" | jq -c '.[0].Spec.Labels')"; done
eventually 20 "the service" runs web 1
task=$(docker ps -q --filter is-task=true)

echo "== a task without networks asks the name servers it was given; --init is the daemon's to choose unless said"
is "resolv.conf" "nameserver 1.2.3.4" "$(docker exec "$task" cat /etc/resolv.conf)"
is "init" null "$(api "http://d/containers/$task/json" | jq .HostConfig.Init)"

echo "== filters: names are expressions, tasks are told from other containers"
docker run -d --name web-1 --network app --network-alias www busybox:latest sleep 1000 >/dev/null
is "an exact name" web-1 "$(docker ps --filter 'name=^/web-1$' --format '{{.Names}}')"
is "no exact name" "" "$(docker ps --filter 'name=^web$' --format '{{.Names}}')"
is "no tasks" web-1 "$(docker ps --filter is-task=false --format '{{.Names}}')"
is "one task" 1 "$(docker ps -q --filter is-task=true | wc -l)"
is "a network by its exact name" app "$(docker network ls --filter 'name=^app$' --format '{{.Name}}')"

echo "== a network tells who takes part"
service=$(docker service create -q --no-resolve-image --name named --network app busybox:latest sleep 1000)
seen=$(docker network inspect --verbose app)
is "peers" 198.18.0.11 "$(jq -r '.[0].Peers[].IP' <<<"$seen")"
is "the balancer" app-endpoint "$(jq -r '.[0].Containers["lb-app"].Name' <<<"$seen")"
address=$(api "http://d/services/$service" | jq -r '.Endpoint.VirtualIPs[0].Addr')
is "a service's address" "${address%/*}" "$(jq -r '.[0].Services.named.VIP' <<<"$seen")"
is "the mesh's balancer" ingress-endpoint "$(docker network inspect ingress | jq -r '.[0].Containers["ingress-sbox"].Name')"
is "another scope" 404 "$(api -o /dev/null -w '%{http_code}' 'http://d/networks/app?scope=local')"

echo "== ranges, reserved addresses"
docker network create --subnet 10.77.0.0/16 --ip-range 10.77.5.0/24 --aux-address printer=10.77.5.0 ranged >/dev/null
docker run -d --name inrange --network ranged busybox:latest sleep 1000 >/dev/null
is "an address of the range" 10.77.5.1 "$(field '{{.NetworkSettings.Networks.ranged.IPAddress}}' inrange)"

docker network create own >/dev/null
docker create --name linked busybox:latest true >/dev/null
api http://d/networks/own/connect -d '{"Container":"linked","EndpointConfig":{"Links":["absent:store"]}}'
links() { [ "$(api http://d/containers/linked/json | jq -c .NetworkSettings.Networks.own.Links)" = '["absent:store"]' ]; }
eventually 5 "links of a network" links
is "keys that are none" 400 "$(api -o /dev/null -w '%{http_code}' -X POST 'http://d/containers/linked/attach?detachKeys=ctrl-1')"

echo "== containers: what is copied before the first start reaches the volume; between two starts it is not removed"
docker create --name early -v /data busybox:latest cat /data/file >/dev/null
echo early >"$CLUSTER_DIR/file"; docker cp "$CLUSTER_DIR/file" early:/data/ >/dev/null 2>&1
is "the copied file" early "$(docker start -a early)"
docker run -d --name again --restart always busybox:latest false >/dev/null
restarting() { [ "$(docker ps --filter status=restarting --format '{{.Names}}')" = again ]; }
eventually 20 "a restarting container" restarting
if docker rm again >"$CLUSTER_DIR/out" 2>&1; then fail "a restarting container was removed"; fi
grep -q 'Stop the container before' "$CLUSTER_DIR/out" || fail "its refusal: $(cat "$CLUSTER_DIR/out")"
status=0; docker exec web-1 nosuchprogram >/dev/null 2>&1 || status=$?
is "an exec that does not start" 126 "$status"

echo "== logs show what their options name; an unhealthy task ends in Docker's words"
docker service create -q --no-resolve-image --name told --env A=1 --log-driver json-file --log-opt env=A busybox:latest \
  sh -c 'echo line; exec sleep 1000' >/dev/null
details() { docker service logs --details told | finds 'A=1 line'; }
eventually 20 "the details" details
docker service create -d --no-resolve-image --name ill --stop-grace-period 1s --health-cmd 'echo sick; false' --health-interval 100ms --health-retries 1 \
  busybox:latest sleep 1000 >/dev/null
unhealthy() { docker service ps --no-trunc --format '{{.Error}}' ill | finds -E '\(1[0-9]+\): sick: dockerexec: unhealthy container"?$'; }
eventually 30 "the reason" unhealthy
