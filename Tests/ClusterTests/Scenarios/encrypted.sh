#!/usr/bin/env bash
# Encrypted overlays: a capture on the LAN never sees their traffic, and key rotation loses no packet.
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/common.sh"
# Scripts/vm-test covers the kernel's implementation.
export DAEMON_ARGS="--wireguard userspace --prefer-offline-images"
cluster up 3 --managers 1 >/dev/null
run=/run/swarmd/network capture=$CLUSTER_DIR/lan.pcap received=$CLUSTER_DIR/received
traffic=(python3 -B "$root/Tests/ClusterTests/Scenarios/encrypted/traffic.py")

create() { ctl service create --detach --no-resolve-image --stop-grace-period 0s "$@" >/dev/null; }
underlay() { on_host "$1" nsenter --net=$run/encrypted "${@:2}"; }
# wireguard_pids NODE: its wireguard-go processes.
wireguard_pids() { pgrep -x wireguard-go --ns "$(<"$CLUSTER_DIR/n$1/holder.pid")" --nslist net | xargs; }
has_one_device() { [ "$(underlay "$1" ip -o link show | grep -c swm-wg)" = 1 ]; }
# keys FIELD: that field of every node's key, in the order of the host names.
keys() { ctl network keys --format json | jq -r "[.Nodes | sort_by(.Hostname)[] | .$1] | join(\" \")"; }
keys_are() { [ "$(keys "$1")" = "$2" ]; }
task_of() { cluster ctl "$1" container inspect --format "$2" "$(cluster ctl "$1" ps -q --filter name=app)"; }
vni() { ctl network inspect "$1" | jq -r '.[0].Options["com.docker.network.driver.overlay.vxlanid_list"]'; }
# arrives ADDRESS TEXT: the task on node 3 gets what the task on node 2 sends.
arrives() { "${task2[@]}" "${traffic[@]}" send "$1" "$2"; finds -x "$2" "$received"; }
doctor_says() { { cluster ctl "$1" doctor || true; } | finds "$2"; }
streamed() { grep -c SECRET-stream "$received" || true; }
has_streamed() { [ "$(streamed)" -ge "$1" ]; }
keeps_streaming() { eventually 30 "the stream $1" has_streamed $(($(streamed) + 20)); }

# As in Docker, the option counts whatever its value.
ctl network create --driver overlay --opt encrypted=false secret >/dev/null
ctl network create --driver overlay plain >/dev/null
create --name app --mode global --constraint node.role==worker --network secret --network plain busybox:latest sleep 1000
eventually 60 "the tasks run" runs app 2
task2=(nsenter "--net=/proc/$(task_of 2 '{{.State.Pid}}')/ns/net")
task3=(nsenter "--net=/proc/$(task_of 3 '{{.State.Pid}}')/ns/net")
secret3=$(task_of 3 '{{.NetworkSettings.Networks.secret.IPAddress}}')
plain3=$(task_of 3 '{{.NetworkSettings.Networks.plain.IPAddress}}')
is "the MTUs" "1370 1450" "$("${task2[@]}" ip -j link | jq -r '.[] | select(.ifname != "lo") | .mtu' | sort | xargs)"
is "wireguard-go on a node without an encrypted network" "" "$(wireguard_pids 1)"
on_host 1 test ! -e $run/encrypted || fail "a node without an encrypted network has the namespace"

# A node without WireGuard refuses its tasks, and recovers when the program is installed.
on_host 1 mount --bind /dev/null "$(command -v wireguard-go)"
create --name refused --restart-condition none --constraint node.role==manager --network secret \
  busybox:latest sleep 1000
has_remedy() { ctl service ps --no-trunc refused | finds 'cannot encrypt network secret.*apt-get install wireguard-go'; }
eventually 30 "the task's error" has_remedy
doctor_says 1 'apt-get install wireguard-go.*7947/udp and 7948/udp' || fail "the doctor misses the missing WireGuard"
ctl service rm refused >/dev/null
on_host 1 umount "$(command -v wireguard-go)"

echo y | ctl network rm ingress >/dev/null 2>&1
ctl network create --driver overlay --ingress --opt encrypted ingress >/dev/null
eventually 30 "all nodes have keys" keys_are Generation "1 1 1"
create --name web --constraint node.hostname==node2 --publish 8080:80 busybox:latest \
  sh -c 'echo SECRET-page >/www/index.html; exec httpd -f -h /www'

nsenter --net="/run/netns/$CLUSTER_NAME-lan" tcpdump -i br0 -Z root -U --immediate-mode -B 16384 -w "$capture" \
  2>"$capture.log" &
tcpdump=$!
"${task3[@]}" "${traffic[@]}" echo "$received" &
disown
eventually 30 "the capture starts" finds listening "$capture.log"
eventually 30 "traffic on the plain network" arrives "$plain3" PLAIN-first
eventually 30 "traffic on the encrypted network" arrives "$secret3" SECRET-first
eventually 30 "a packet of the full MTU" "${task2[@]}" busybox ping -c 1 -W 1 -s 1342 "$secret3"
has_page() { [ "$(cluster run "$1" curl -sS -m 2 http://127.0.0.1:8080)" = SECRET-page ]; }
for node in 1 3; do eventually 60 "the published port on node $node" has_page $node; done

# One stream runs through a rotation, a daemon's crash, and a rotation that the crashed daemon misses.
"${task2[@]}" "${traffic[@]}" stream "$secret3" SECRET-stream >"$CLUSTER_DIR/stream" &
stream=$!
keeps_streaming "before the rotation"
former=$(keys PublicKey)
is "the rotation" "Keys rotated to generation 2" "$(ctl network rotate-keys)"
for key in $former; do [[ $(keys PublicKey) != *"$key"* ]] || fail "the key $key outlived the rotation"; done
for node in 1 2 3; do eventually 30 "node $node removes its old device" has_one_device $node; done
before=$(wireguard_pids 3)
cluster stop 3
ctl network rotate-keys --detach
eventually 20 "the other nodes rotate" keys_are Generation "3 3 2"
keeps_streaming "while the daemon is stopped"
[[ $(ctl network rotate-keys 2>&1) == *"has not finished on"* ]] || fail "a rotation overtook an unfinished one"
cluster start 3
eventually 30 "the restarted node finishes the rotation" keys_are State "ready ready ready"
cluster logs 3 | finds "device adopted.* process.id=$before\\b" || fail "wireguard-go was not adopted"
for node in 2 3; do eventually 30 "node $node removes its old device" has_one_device $node; done
keeps_streaming "after the rotations"
kill $stream
wait $stream
[[ $(<"$CLUSTER_DIR/stream") == "0 lost of "* ]] || fail "the stream: $(<"$CLUSTER_DIR/stream")"
is_consistent 1

# No log holds a private key.
for node in 1 2 3; do
  key=$(on_host $node jq -r '.keys[-1].pair.privateKey.secret' $run/wireguard.json)
  is "the length of node $node's key" 44 ${#key}
  ! grep -qF -e "$key" -e "$(base64 -d <<<"$key" | od -An -tx1 | tr -d ' \n')" "$CLUSTER_DIR"/n*/log ||
    fail "a log holds node $node's private key"
done

# The doctor reports a program on the port of the next rotation.
"$root/Scripts/cluster" run 2 timeout 60 socat -u UDP4-RECV:7948 /dev/null &
disown
eventually 30 "the doctor reports the port" doctor_says 2 'PROBLEM.*7948/udp'

# A process that dies is started again.
kill -9 "$(wireguard_pids 3)"
eventually 30 "traffic after wireguard-go was killed" arrives "$secret3" SECRET-restarted

# Without a daemon, a device or rules, nothing is sent in clear, and no clear packet is accepted from a member.
secret_vni=$(vni secret) plain_vni=$(vni plain)
secret2=$(task_of 2 '{{.NetworkSettings.Networks.secret.IPAddress}}')
cluster stop 3
kill -9 "$(wireguard_pids 3)"
on_host 3 nft flush ruleset
"${task3[@]}" "${traffic[@]}" send "$secret2" SECRET-without-device
inject() { cluster run 2 "${traffic[@]}" vxlan 198.18.0.13 "$@"; }
for port in 4789 789; do inject $port "$secret_vni" "$secret3" injected; done
injection_works() { inject 4789 "$plain_vni" "$plain3" control; finds -x control "$received"; }
eventually 10 "the same packet is accepted on the plain network" injection_works
! finds -x injected "$received" || fail "an encrypted network accepted a clear packet"
cluster start 3
eventually 30 "traffic after the repair" arrives "$secret3" SECRET-repaired

# A removed node keeps its key and its tunnel, and the others no longer accept it.
reaches() { underlay 3 busybox ping -c 1 -W 1 "$1"; }
is_rejected() { ! reaches "$1"; }
for address in 198.18.0.11 198.18.0.12; do eventually 30 "node 3 reaches $address" reaches $address; done
cluster stop 3
ctl node rm --force node3 >/dev/null
peer_count() {
  local socket
  socket=$(on_host "$1" find /run/wireguard -type s)
  printf 'get=1\n\n' | on_host "$1" socat -t 5 - "UNIX-CONNECT:$socket" | grep -c ^public_key
}
has_one_peer() { [ "$(peer_count "$1")" = 1 ]; }
for node in 1 2; do eventually 30 "node $node drops the removed node's key" has_one_peer $node; done
is_rejected 198.18.0.12 >/dev/null || fail "the removed node still reaches node 2"

# This marker is the capture's last, so the file holds everything before it.
capture_is_complete() { cluster run 2 "${traffic[@]}" send 198.18.0.11 PLAIN-last; finds -a PLAIN-last "$capture"; }
eventually 30 "the end of the capture" capture_is_complete
kill $tcpdump
wait $tcpdump
finds -a PLAIN-first "$capture" || fail "the capture lacks the plain network's marker"
is "markers of encrypted networks on the LAN" "" "$(grep -ao 'SECRET-[a-z-]*' "$capture" | sort -u | xargs)"
for port in 7947 7948; do
  [ "$(tcpdump -nr "$capture" udp port $port 2>/dev/null | wc -l)" -ge 40 ] || fail "no WireGuard traffic on port $port"
done

# A node that leaves keeps no process and no key.
cluster ctl 2 swarm leave >/dev/null
is_clean() { [ -z "$(wireguard_pids 2)" ] && on_host 2 test ! -e $run/wireguard.json -a ! -e $run/encrypted; }
eventually 30 "WireGuard is gone after leaving" is_clean
