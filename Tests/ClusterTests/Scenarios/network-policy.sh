#!/usr/bin/env bash
# Allow lists, quarantines and egress lists on three nodes, with real connections. The checks are in network-policy/.
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$(dirname "$0")/common.sh"
DAEMON_ARGS="--metrics-addr 127.0.0.1:9323" cluster up 3 --managers 1 >/dev/null
# The checks stop daemons, whose tasks must not be replaced meanwhile.
ctl swarm update --dispatcher-heartbeat 60s >/dev/null
ctl network create -d overlay --attachable --subnet 10.77.0.0/24 --subnet fd00:77::/64 back >/dev/null
ctl network create -d bridge --scope swarm local >/dev/null

cat >"$CLUSTER_DIR/stack.yml" <<'END'
x-task: &task
  image: busybox:latest
  stop_grace_period: 1s
  init: true
  command: [httpd, -f, -p, "80"]
services:
  db:
    <<: *task
    networks: [back]
    dns: [198.18.0.200]
    ports: ["8080:80", {mode: host, published: 8082, target: 80}]
    deploy: {placement: {constraints: [node.hostname == node2]}}
    x-swarmd: {ready: {tcp: 80}}
  web: {<<: *task, networks: [back], deploy: {mode: global}}
  other: {<<: *task, networks: [back], ports: ["8081:80"], deploy: {mode: global}}
  lone:
    <<: *task
    networks: [local]
    deploy: {placement: {constraints: [node.hostname == node1]}}
    x-swarmd: {allow: {from: ["friend:80"]}}
  friend: {<<: *task, networks: [local], deploy: {placement: {constraints: [node.hostname == node1]}}}
  sealed: {<<: *task, networks: [inner], ports: ["8083:80"], deploy: {placement: {constraints: [node.hostname == node3]}}}
networks:
  inner: {internal: true}
  back: {external: true}
  local: {external: true}
END
ctl stack deploy --resolve-image never --detach=false -c "$CLUSTER_DIR/stack.yml" shop >/dev/null
cluster ctl 3 run -d --name visitor --network back busybox:latest sleep 1000 >/dev/null
python3 -B "$(dirname "$0")/network-policy/check.py" "$root/Scripts/cluster"
python3 -B "$(dirname "$0")/network-policy/egress.py" "$root/Scripts/cluster"
python3 -B "$(dirname "$0")/network-policy/metadata.py" "$root/Scripts/cluster"
