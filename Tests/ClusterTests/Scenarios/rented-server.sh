#!/usr/bin/env bash
# Servers with a public and a private address, behind a provider's firewall that blocks the overlays' ports.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
export DAEMON_ARGS="--wireguard userspace --prefer-offline-images"
cluster up 3 --managers 1 >/dev/null
work=$scenario_dir
in_lan() { nsenter --net="/run/netns/$CLUSTER_NAME-lan" "$@"; }
# says TEXT CMD...: CMD succeeds, and has TEXT on its standard error. An empty TEXT means nothing at all.
says() {
  local said
  said=$("${@:2}" 2>&1 >/dev/null) || fail "${*:2}: $said"
  if [ -z "$1" ]; then is "the warnings of ${*:2}" "" "$said"; else finds -F "$1" <<<"$said" || fail "${*:2}: $said"; fi
}
create() { ctl service create --quiet --no-resolve-image --stop-signal KILL --update-monitor 1s "$@" busybox httpd -f; }
blocked() { ctl explain --format json "$1" | jq -r '.Findings[] | select(.Reason == "path-blocked") | .Message'; }
# drop RULE...: the provider's firewall, which no node's own rules show.
drop() {
  in_lan nft "add table bridge provider; flush table bridge provider
    add chain bridge provider forward { type filter hook forward priority 0; }
    $(printf 'add rule bridge provider forward %s drop\n' "$@")"
}
join() { cluster ctl "$1" swarm join --token "$(ctl swarm join-token -q worker)" "${@:2}"; }

echo "== a public and a private address"
for node in 3 2 1; do
  cluster ctl $node swarm leave --force >/dev/null
  cluster stop $node TERM
  cluster run $node ip -batch - <<END
link add public0 type veth peer name public$node netns $CLUSTER_NAME-lan
link set public0 up
address add 203.0.113.$node/24 dev public0
address add 10.19.0.$node/16 dev public0
route replace default via 203.0.113.254
link add docker0 type bridge
address add 172.17.0.1/16 dev docker0
END
  in_lan ip link set public$node master br0 up
  cluster start $node
done
both='the public address 203.0.113.1 (public0), not the private 198.18.0.11 (eth0), so'
says "$both" ctl swarm init --data-path-port 4790
ctl doctor | finds -F "$both" || fail "doctor has no note"
docker info 2>&1 | finds -F "$both" || fail "docker info has no warning"
has_logged() { cluster logs 1 | finds -F "$both"; }
eventually 10 "the warning in the log" has_logged
says '203.0.113.2 (public0), not the private 198.18.0.12 (eth0)' join 2 203.0.113.1
ctl doctor --cluster | finds 'node1, node2: overlay networks cross the public link' || fail "the swarm has no note"

echo "== the tutorial's encryption ends the note"
blocks getting-started.md "Servers without a private network" sh
PATH=$SWARM_BIN:$PATH DOCKER_HOST=$(cluster sock 1) bash -e "$work/sh/1" >/dev/null
is_silent() { ! cluster ctl "$1" doctor | finds 'clear text'; }
for node in 1 2; do eventually 10 "no note on node $node" is_silent $node; done
echo y | ctl network rm ingress >/dev/null
ctl network create --driver overlay --ingress ingress >/dev/null
cluster ctl 2 swarm leave >/dev/null
ctl node rm --force node2 >/dev/null

echo "== so does the remedy of a single node"
read -ra remedy < <(ctl doctor | grep -o 'swarm init --force-new-cluster[^`]*')
says "" ctl "${remedy[@]}"
says "" join 2 198.18.0.11
says "" join 3 --advertise-addr public0 --data-path-addr eth0 198.18.0.11

echo "== a blocked port"
ctl network create --driver overlay app >/dev/null
says "" create --name web --mode global --publish 8080:80
drop 'ip saddr 198.18.0.11 ip daddr 198.18.0.13 udp dport 4790'
one_way='overlay traffic (4790/udp) is blocked from node1 to node3'
is "the explanation" "$one_way" "$(blocked web)"
says "" create --name pair --mode global --network app --constraint node.hostname!=node3
says "$one_way" ctl service update --quiet --constraint-rm node.hostname!=node3 pair
cat >"$work/stack.yml" <<'END'
services:
  one: &one {image: busybox, command: sleep 1000, stop_signal: KILL, deploy: {mode: global}}
  two: *one
END
ctl stack deploy --wait --resolve-image never -c "$work/stack.yml" shop >/dev/null 2>"$work/said"
is "the warnings of a stack" 1 "$(grep -cF "$one_way" "$work/said")"
rm -r "$work/said" "$work/stack.yml" "$work/sh"

echo "== encrypted networks need other ports"
says "" create --name secret --mode global --network edge
drop 'ip daddr 198.18.0.12 udp dport 7947-7948' 'ip saddr 198.18.0.12 udp dport 7947-7948'
is "the explanation" "encrypted overlay traffic (7947-7948/udp) is blocked between node1 and node2, between node2 and node3" \
  "$(blocked secret)"
is "a service that does not need them" "" "$(blocked web)"

echo "== a silent node is unknown"
cluster stop 2 KILL
is "the explanation" "" "$(blocked secret)"
