#!/usr/bin/env bash
# Servers with a public and a private address behind a provider's firewall: public links are encrypted, and blocked ports are named.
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

add_public_link() {
  # Both links lead to one bridge here, so each must answer ARP only for its own addresses.
  cluster run "$1" sysctl -q net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2
  cluster run "$1" ip -batch - <<END
link add public0 type veth peer name public$1 netns $CLUSTER_NAME-lan
link set public0 up
address add 203.0.113.$1/24 dev public0
address add 10.19.0.$1/16 dev public0
route replace default via 203.0.113.254
link add docker0 type bridge
address add 172.17.0.1/16 dev docker0
END
  in_lan ip link set "public$1" master br0 up
}
leave() { for node in 3 2 1; do cluster ctl $node swarm leave --force >/dev/null 2>&1 || true; done; }
data_path() { api "$1" /swarmd/data-path | jq -r .Link.Address; }
# task NODE CMD...: runs a program of the host in the network namespace of the task of `app` on that node.
task() { nsenter "--net=/proc/$(task_field "$1" .State.Pid)/ns/net" "${@:2}"; }
task_field() { cluster ctl "$1" container inspect --format "{{$2}}" "$(cluster ctl "$1" ps -q --filter name=app)"; }
# reaches FROM TO TEXT: one task fetches the other's page, and sends the text with it.
reaches() { task "$1" curl -fsS -m 2 "http://$(task_field "$2" .NetworkSettings.Networks.inner.IPAddress)/?$3" >/dev/null; }
serves() { cluster client curl -fsS -m 2 "http://203.0.113.$1:8090/?$2" >/dev/null; }
mtu() { task "$1" ip -j link show eth0 | jq -r '.[0].mtu'; }
start_app() {
  ctl network create --driver overlay inner >/dev/null
  ctl service create --detach --no-resolve-image --stop-signal KILL --name app --mode global --network inner \
    busybox httpd -f -h /www >/dev/null
}
# The capture has what the nodes send each other over their public links.
start_capture() {
  nsenter --net="/run/netns/$CLUSTER_NAME-lan" tcpdump -i br0 -Z root -U --immediate-mode -w "$work/lan.pcap" \
    udp and net 203.0.113.0/24 2>"$work/capture.log" &
  tcpdump=$!
  eventually 30 "the capture starts" finds listening "$work/capture.log"
}
stop_capture() {
  is_complete() { cluster run 1 "${traffic[@]}" send 203.0.113.2 last; finds -a last "$work/lan.pcap"; }
  eventually 30 "the end of the capture" is_complete
  kill "$tcpdump"
  wait "$tcpdump"
  is "secrets on public links" "" "$(grep -ao 'SECRET-[a-z]*' "$work/lan.pcap" | sort -u | xargs)"
  rm "$work/lan.pcap" "$work/capture.log"
}
traffic=(python3 -B "$root/Tests/ClusterTests/Scenarios/encrypted/traffic.py")
leave
for node in 3 2 1; do
  cluster stop $node TERM
  add_public_link $node
  cluster start $node
done
cluster client ip address add 203.0.113.200/24 dev eth0

echo "== a private link is preferred where it reaches the manager, and a public one is tested"
says "" ctl swarm init
drop 'ip daddr 198.18.0.11 udp dport 4789'
said=$(join 2 198.18.0.11 2>&1) && fail "a node joined although no overlay packet reaches the manager"
finds -F "Allow 4789/udp between them" <<<"$said" || fail "the refusal: $said"
drop 'udp dport 9'
says "" join 2 203.0.113.1
apart=('ip saddr 198.18.0.13' 'ip daddr 198.18.0.13')
drop "${apart[@]}" 'udp dport 7948'
said=$(join 3 203.0.113.1 2>&1) && fail "a node joined although a port of WireGuard is closed"
finds -F 'nothing passes between this node and 203.0.113.1 on 7948/udp' <<<"$said" || fail "the refusal: $said"
is "the nodes after the refusal" 2 "$(ctl node ls -q | wc -l)"
drop "${apart[@]}"
start_capture
says "" join 3 203.0.113.1
is "the data paths" "198.18.0.11 198.18.0.12 203.0.113.3" "$(for node in 1 2 3; do data_path $node; done | xargs)"

echo "== overlays and ingress are encrypted on public links only"
start_app
says "" create --name front --constraint node.hostname==node2 --publish 8090:80 --workdir /www
eventually 60 "the tasks run" runs app 3
for pair in "3 1" "2 3" "1 2"; do eventually 30 "traffic between $pair" reaches "${pair% *}" "${pair#* }" SECRET-app; done
eventually 30 "the published port" serves 3 SECRET-ingress
is "the MTU" "1370 1370" "$(mtu 1) $(mtu 3)"
task 3 busybox ping -c 1 -W 5 -s 1342 "$(task_field 1 .NetworkSettings.Networks.inner.IPAddress)" >/dev/null
drop "${apart[@]}" 'ip daddr { 198.18.0.11, 198.18.0.12 } udp dport 7947-7948'
reaches 1 2 private || fail "nodes on one private network need WireGuard"
drop "${apart[@]}"
ctl doctor --cluster >"$work/said" || fail "the doctor: $(<"$work/said")"

echo "== traffic continues without a daemon, and after a reboot without a leader"
cluster stop 3 TERM
ctl network rotate-keys --detach
is_held() { [[ $(ctl network rotate-keys --detach 2>&1) == *"node3, whose daemon is down"* ]]; }
eventually 60 "a second rotation waits for the node" is_held
serves 3 SECRET-down || fail "a node without a daemon has lost its traffic"
cluster start 3
is_rotated() { [ "$(ctl network keys --format json | jq -c '[.Nodes[] | .State, .Generation] | unique')" = '[2,"ready"]' ]; }
eventually 60 "the rotation ends" is_rotated
cluster stop 1 TERM
cluster kill 3
cluster start 3
add_public_link 3
eventually 60 "the published port on the rebooted node" serves 3 SECRET-rebooted
stop_capture
cluster start 1

echo "== a swarm of release 0.5 switches once all nodes have shaken hands, and loses no packet"
leave
drop 'udp dport 7947-7948'
fixture=$root/Tests/ClusterTests/Scenarios/released-state/0.5
ctl swarm restore "$fixture/swarm.backup" --passphrase-file "$fixture/passphrase" --advertise-addr 203.0.113.1 >/dev/null
former=$(ctl node ls --format '{{.ID}} {{.ManagerStatus}}' | awk '$2 != "Leader" { print $1 }')
ctl service ls -q | xargs "$SWARM_BIN/swarmctl" --host "$(cluster sock 1)" service rm >/dev/null 2>&1 || true
says "" join 2 --advertise-addr public0 203.0.113.1
for id in $former; do ctl node rm --force --wiped "$id" >/dev/null 2>&1; done
start_app
# The third node has no overlay, and must not hold the switch up.
echo y | ctl network rm ingress >/dev/null
says "" join 3 --availability pause --advertise-addr public0 203.0.113.1
eventually 60 "the tasks run" runs app 2
eventually 30 "traffic in clear text" reaches 1 2 clear
doctor_says() { { ctl doctor "${@:2}" || true; } | finds "PROBLEM.*$1"; }
doctor_says 'still cross public links in clear text' || fail "the doctor misses the clear text"
doctor_says 'node1, node2, node3: overlay networks still cross' --cluster || fail "the swarm's doctor misses the clear text"
eventually 30 "the doctor names the peer" doctor_says 'no WireGuard handshake with node .*203.0.113.2'
is "the MTU before the switch" 1450 "$(mtu 1)"
target=$(task_field 2 .NetworkSettings.Networks.inner.IPAddress)
nsenter "--net=/proc/$(task_field 2 .State.Pid)/ns/net" "${traffic[@]}" echo "$work/received" >/dev/null 2>&1 &
server=$!
disown
eventually 30 "the server starts" test -e "$work/received"
nsenter "--net=/proc/$(task_field 1 .State.Pid)/ns/net" "${traffic[@]}" stream "$target" stream >"$work/stream" &
stream=$!
eventually 30 "the stream starts" finds stream "$work/received"
drop 'udp dport 9'
refuses_clear() { ! on_host "$1" nft list set inet swarmd members | finds 203.0.113; }
for node in 1 2; do eventually 90 "node $node stops accepting clear packets" refuses_clear $node; done
kill $stream
wait $stream
kill $server
[[ $(<"$work/stream") == "0 lost of "* ]] || fail "the stream: $(<"$work/stream")"
start_capture
reaches 1 2 SECRET-switched
stop_capture
! doctor_says 'clear text' --cluster || fail "the problem outlasts the switch"
is "the level in use" 18 "$(api 1 /swarmd/features | jq .LevelInUse)"
rm "$work/received" "$work/stream"

echo "== a private swarm runs no WireGuard"
leave
says "" ctl swarm init --advertise-addr 198.18.0.11 --data-path-port 4790
says "" join 2 198.18.0.11
says "" join 3 --advertise-addr public0 --data-path-addr eth0 198.18.0.11
for node in 1 2 3; do on_host $node test ! -e /run/swarmd/network/encrypted || fail "node $node runs WireGuard"; done
ctl network create --driver overlay --opt encrypted edge >/dev/null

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
rm -r "$work/said" "$work/stack.yml"

echo "== encrypted networks need other ports"
says "" create --name secret --mode global --network edge
drop 'ip daddr 198.18.0.12 udp dport 7947-7948' 'ip saddr 198.18.0.12 udp dport 7947-7948'
is "the explanation" "encrypted overlay traffic (7947-7948/udp) is blocked between node1 and node2, between node2 and node3" \
  "$(blocked secret)"
is "a service that does not need them" "" "$(blocked web)"

echo "== a silent node is unknown"
cluster stop 2 KILL
is "the explanation" "" "$(blocked secret)"
