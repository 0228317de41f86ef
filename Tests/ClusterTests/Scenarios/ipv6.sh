#!/usr/bin/env bash
# IPv6 across two nodes: a dual-stack overlay and bridge, published ports, and all of it while swarmd is stopped.
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$(dirname "$0")/common.sh"
cluster up 2 >/dev/null
lan=fd00:198:18:

# The server answers with its client's address.
cat >"$CLUSTER_DIR/stack.yml" <<'END'
x-server: &server
  image: busybox:latest
  stop_grace_period: 1s
  entrypoint:
    - sh
    - -c
    - |
      mkdir -p /www/cgi-bin
      printf '#!/bin/sh\necho; echo $$REMOTE_ADDR | tr -d []\n' >/www/cgi-bin/who; chmod +x /www/cgi-bin/who
      exec httpd -f -p $$0 -h /www
  deploy: {placement: {constraints: [node.hostname == node2]}}
services:
  dual:
    <<: *server
    command: ["80"]
    networks: [six]
    ports: ["8080:80", {mode: host, published: 8082, target: 80}]
  plain:
    <<: *server
    command: ["0.0.0.0:80"]
    ports: ["8081:80"]
  private:
    <<: *server
    command: ["0.0.0.0:80"]
    ports: ["8083:80"]
    deploy: {labels: {com.swarmd.publish.from: "fd00:198:18::12"}}
networks:
  six:
    attachable: true
    ipam: {config: [{subnet: "fd00:77::/64"}, {subnet: 10.77.0.0/24}]}
END
ctl stack deploy --resolve-image never --detach -c "$CLUSTER_DIR/stack.yml" s >/dev/null
is "the overlay's subnets" "true 10.77.0.0/24 fd00:77::/64" \
  "$(docker network inspect -f '{{.EnableIPv6}}{{range .IPAM.Config}} {{.Subnet}}{{end}}' s_six)"
ctl run -d --name caller --network s_six --ip6 fd00:77::50 busybox:latest sleep 600 >/dev/null
ctl network create --ipv6 --subnet fd00:78::/64 local >/dev/null
ctl run -d --name web --network local -p '[::]:9000:80' -p "[$lan:11]:9001:80" -p 0.0.0.0:9002:80 \
  busybox:latest httpd -f -p 80 -h /www >/dev/null
is "the container's IPv6 address and gateway" "fd00:78::2 fd00:78::1" \
  "$(docker inspect -f '{{range .NetworkSettings.Networks}}{{.GlobalIPv6Address}} {{.IPv6Gateway}}{{end}}' web)"
docker exec web cat /etc/hosts | finds '^fd00:78::2' || fail "/etc/hosts lacks the IPv6 address"
caller=/proc/$(docker inspect -f '{{.State.Pid}}' caller)/ns/net

# fetches PATTERN URL RUNNER...: the response matches.
fetches() { "${@:3}" curl -gs -m 5 "$2" | finds -x "$1"; }
# is_refused URL: at once, and not by a timeout.
is_refused() {
  local status=0
  cluster client curl -gs -m 5 "$1" || status=$?
  is "curl's status for $1" 7 $status
}
check_paths() {
  local node
  for node in 11 12; do
    eventually 30 "the dual-stack task by ::$node" fetches "$lan:200" "[$lan:$node]:8080/cgi-bin/who" cluster client
    eventually 30 "the IPv4 task by ::$node" fetches '240\.6\..*' "[$lan:$node]:8081/cgi-bin/who" cluster client
  done
  eventually 10 "the host-mode port" fetches "$lan:200" "[$lan:12]:8082/cgi-bin/who" cluster client
  eventually 10 "the virtual IP" fetches fd00:77::50 "[$vip]/cgi-bin/who" nsenter --net="$caller"
  eventually 10 "egress from the overlay" fetches "$lan:11" "[$lan:12]:8082/cgi-bin/who" nsenter --net="$caller"
  eventually 30 "the allowed client" fetches '240\.6\..*' "[$lan:11]:8083/cgi-bin/who" cluster run 2
  ! cluster client curl -gs -m 1 "[$lan:11]:8083/" || fail "an IPv6 client bypassed publish.from"
  for url in "[$lan:11]:9000" "[$lan:11]:9001" 198.18.0.11:9002; do
    eventually 10 "the container at $url" fetches 'hello from busybox' "$url" cluster client
  done
  eventually 10 "the bridge from its host" fetches 'hello from busybox' '[fd00:78::2]' cluster run 1
  is_refused 198.18.0.11:9000
  is_refused "[$lan:11]:9002"
}
resolves() { vip=$(ask caller AAAA dual) && [[ $vip == fd00:77::* ]]; }
eventually 30 "the service's AAAA record" resolves
check_paths
is "the IPv6 egress of the bridge" "$lan:11" "$(docker exec web wget -qO- "http://[$lan:12]:8082/cgi-bin/who")"
is "the plan for the same file" "Nothing to change in stack s." "$(ctl stack plan --resolve-image never -c "$CLUSTER_DIR/stack.yml" s)"

is_consistent 1
cluster stop 1
cluster stop 2
check_paths
