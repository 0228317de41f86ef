# Services whose endpoints are outside the swarm. Sourced after tasks.sh.
# shellcheck disable=SC2154 # common.sh defines `root`.
echo "== outside endpoints"
mkdir -p "$CLUSTER_DIR/outside/cgi-bin"
printf '#!/bin/sh\necho; echo outside\n' >"$CLUSTER_DIR/outside/cgi-bin/who"
chmod +x "$CLUSTER_DIR/outside/cgi-bin/who"
# serve ADDRESS: starts a server on the LAN's client host, which `cluster down` ends.
serve() { cluster client busybox httpd -p "$1:5432" -h "$CLUSTER_DIR/outside" >/dev/null 2>&1; }
resolves() { [ "$(ask box.1 "$1" | sort | xargs)" = "$2" ]; }
answers() { [ "$(servers "$@")" = outside ]; }
verdict() { ctl service ps db 2>&1 | finds "$1"; }
cluster client ip address add 198.18.0.201/32 dev lo
serve 198.18.0.200

timeout 60 "$root/Scripts/cluster" ctl 1 service create --name db --network name=probed,alias=sql -p 8072:5432 \
  --external-addresses 198.18.0.200,198.18.0.201 --ready-tcp 5432 --ready-interval 200ms --ready-timeout 20s >/dev/null
docker service create -d --name direct --network probed --endpoint-mode dnsrr --replicas 0 --no-resolve-image \
  --label com.swarmd.external.addresses=198.18.0.200 none >/dev/null
ctl stack deploy -c - outside >/dev/null <<'STACK'
services:
  db:
    networks: [probed]
    x-swarmd: {external: {addresses: [198.18.0.201]}}
networks:
  probed: {external: true}
STACK
eventually 20 "the address with a server" resolves tasks.db 198.18.0.200
eventually 20 "the address of the dnsrr service" resolves direct 198.18.0.200
eventually 20 "the address of the stack's service" resolves tasks.outside_db 198.18.0.201
eventually 20 "the virtual IP to lead outside" answers box "http://$(ask box.1 sql):5432"
eventually 20 "the published port to lead outside" answers lan http://198.18.0.13:8072
is "the published port on loopback" outside "$(cluster run 1 curl -sS -m 10 http://127.0.0.1:8072/cgi-bin/who)"
eventually 20 "the reason" verdict '198.18.0.201  not ready (tcp 5432: connection refused) on node1, node2, node3'
serve 198.18.0.201
eventually 20 "both addresses" resolves tasks.db "198.18.0.200 198.18.0.201"
# Only node 1 loses the first server.
cluster run 1 ip route add unreachable 198.18.0.200
eventually 20 "node 1 to drop the address" resolves tasks.db 198.18.0.201
eventually 20 "the virtual IP to avoid it" answers box "http://$(ask box.1 db):5432"
eventually 20 "each node's verdict" verdict '198.18.0.200  not ready (.*) on node1; ready on node2, node3'
cluster run 1 ip route del unreachable 198.18.0.200
is "tasks" "" "$(ctl service ps -q db direct outside_db)"
is "the listing" "external 0/0 (2 addresses)" "$(ctl service ls --filter name=db --format '{{.Mode}} {{.Replicas}}')"
is_consistent
ctl service rm db direct outside_db box >/dev/null
