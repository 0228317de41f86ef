#!/usr/bin/env bash
# swarmctl doctor on a healthy and on a broken node, extreme numbers in requests, and the daemon's ports and limits.
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$(dirname "$0")/common.sh"
DAEMON_WRAP="prlimit --nofile=1024:" cluster up 1 >/dev/null
socket=$CLUSTER_DIR/n1/swarmd.sock
pid=$(cat "$CLUSTER_DIR/n1/swarmd.pid")
in_node() { cluster run 1 "$@"; }
is_healthy() { ctl doctor >"$CLUSTER_DIR/report" || { cat "$CLUSTER_DIR/report"; return 1; }; }
# reports WORDS...: the doctor exits with status 1 and prints all the words.
reports() {
  local report words status=0
  report=$(ctl doctor) || status=$?
  is "the status for '$1'" 1 $status
  for words in "$@"; do grep -qF -e "$words" <<<"$report" || fail "'$words' is missing from: $report"; done
}

is "the soft descriptor limit" "$(ulimit -Hn)" "$(awk '/open files/ { print $4 }' "/proc/$pid/limits")"
ctl service create -d --name web --stop-signal KILL -p 8080:80 -p 5300:53/udp busybox:latest sleep 1000 >/dev/null
eventually 20 "the task" runs web 1
# Whatever a trial container could leave on the node.
traces() {
  on_host 1 sh -c 'nft --stateless list ruleset; ip -o link | cut -d: -f2; ss -Htuna state listening state closed'
  # The node also has copies of other clusters' mounts, which go when those end.
  on_host 1 cut -d' ' -f2 /proc/mounts | grep -e ^/run/swarmd -e "^$CLUSTER_DIR/"
  find "$CLUSTER_DIR/n1" "/proc/$(cat "$CLUSTER_DIR/n1/holder.pid")/root/run/" /sys/fs/cgroup/{,*/}"$CLUSTER_NAME-1" \
    -name 'doctor*' 2>/dev/null || true
  ls "$CLUSTER_DIR"/n1/data/containerd/*.overlayfs/snapshots
}
is_as_before() { diff <(echo "$before") <(traces); }
# The node adds these rules by itself, once it has read the host's firewall.
has_untracked_tunnel() { in_node nft list table inet swarmd | finds notrack; }
eventually 10 "the rules of the tunnel" has_untracked_tunnel
before=$(traces)
is_healthy || fail "a healthy node has problems"
for words in "a trial container starts" "resolves a service's name" "a published port answers"; do
  finds "^ok .*$words" "$CLUSTER_DIR/report" || fail "'$words' is missing from: $(cat "$CLUSTER_DIR/report")"
done
eventually 5 "the end of all traces of the trial" is_as_before
[ "$(cat /proc/sys/fs/inotify/max_user_instances)" -ge 8192 ] || fail "the limit on inotify instances was not raised"

# The remedy for blocked ports is a command that works.
follow_remedy() {
  local remedy
  remedy=$(ctl doctor --format '{{range .Findings}}{{if eq .Status "problem"}}{{.Remedy}}{{end}}{{end}}' || true)
  in_node sh -c "$(cut -d'`' -f2 <<<"$remedy")"
  is_healthy || fail "the remedy did not help: $remedy"
}
in_node nft -f - <<'RULES'
table inet guard {
  chain input {
    type filter hook input priority 0; policy drop;
    ct state vmap { established : accept, invalid : drop }
    iif lo accept
    tcp dport { 22, 7000-8000 } accept
  }
}
RULES
reports "table inet guard blocks 2377/tcp, 7946/udp, 4789/udp"
follow_remedy
in_node iptables-nft -A INPUT -p udp -m multiport --dports 4789,4790 -j DROP
reports "iptables-nft blocks 4789/udp"
follow_remedy

# Only a real call finds these rules, which name neither a published port nor a link.
in_node iptables-nft -A OUTPUT -p tcp --syn ! -d 198.18.0.0/24 -j REJECT
reports "this node cannot call a port that the node publishes" "connection refused"
follow_remedy
in_node iptables-nft -F OUTPUT
in_node nft -f - <<<'table ip late { chain post { type filter hook postrouting priority 0; meta iif != 0 tcp flags syn drop; }; }'
reports "a container cannot call a port that the node publishes" "does not answer"

# That trial takes seconds. Meanwhile its port is closed to others, and then the daemon dies.
ctl doctor >/dev/null 2>&1 &
interrupted=$!
trial_port() { in_node nft list map inet swarmd admission | grep -oP 'tcp \. \K\d+(?= : goto admit_doctor)'; }
is_trying() { on_host 1 test -s /run/swarmd/doctor/output; }
eventually 10 "the trial's program" is_trying
cluster stop 1
wait $interrupted || true
in_node nft delete table ip late
port=$(trial_port)
is "the node's call of the trial's port" swarm-trial "$(in_node busybox nc -w 3 198.18.0.11 "$port" </dev/null)"
! cluster client busybox nc -w 3 198.18.0.11 "$port" </dev/null 2>/dev/null || fail "the trial's port is open to others"
in_node nft flush table ip filter
in_node nft delete table inet guard
cluster start 1
has_no_trace() { ! traces | finds doctor; }
eventually 10 "the removal of the interrupted trial" has_no_trace
eventually 10 "the task after the restart" runs web 1

in_node ip route add 10.254.0.0/15 via 198.18.0.200
reports "network ingress" "10.254.0.0/15 on eth0"
in_node ip route del 10.254.0.0/15

nsenter --net="/run/netns/$CLUSTER_NAME-node1" busybox httpd -f -p 8081 &
holder=$!
eventually 5 "the other server" in_node busybox nc 127.0.0.1 8081 </dev/null
ctl service create -d --name clash --replicas 0 -p 8081:80 busybox:latest true >/dev/null
is_unhealthy() { ! is_healthy; }
eventually 5 "the port conflict" is_unhealthy
reports "(pid $holder) holds 8081/tcp, which service clash publishes"
ctl service rm clash >/dev/null
kill $holder

# Times, sizes and counts at the ends of their ranges.
ctl run -d --name extreme --log-opt max-file=9223372036854775807 busybox:latest sh -c \
  'touch -d "2400-01-01 00:00:00" /tmp/late; echo ready; exec sleep 1000' >/dev/null
is_ready() { [ "$(timeout 5 "$root/Scripts/cluster" ctl 1 logs extreme)" = ready ]; }
eventually 10 "the log of a container with a huge max-file" is_ready
ctl cp extreme:/tmp/late - >/dev/null || fail "a file from the year 2400 cannot be copied"
ctl rm -f extreme >/dev/null

# Without a daemon, the machine that swarmctl runs on is checked.
cluster stop 1 TERM
reports "swarmd is not running" "systemctl start swarmd" "Linux $(uname -r)"

# The daemon takes its port from a stored service, and starts without a listener whose address is missing.
DAEMON_WRAP="prlimit --nofile=400" DAEMON_ARGS="--dashboard-addr 127.0.0.1:8080 --metrics-addr 198.18.0.99:30000" \
  cluster start 1
has_logged() { cluster logs 1 | finds "$1"; }
eventually 10 "the warning about the listener" has_logged "level=warning.*cannot listen at tcp://198.18.0.99:30000"
eventually 10 "the warning about the port" has_logged "8080/tcp is already in use by swarmd for the dashboard"
eventually 10 "the dashboard" in_node curl -fsm 5 -o /dev/null http://127.0.0.1:8080/
in_node ip address add 198.18.0.99/32 dev lo
eventually 10 "the late listener" in_node curl -fsm 5 -o /dev/null http://198.18.0.99:30000/metrics
refusal=$(ctl service create -d --no-resolve-image -p 7947:53/udp busybox:latest true 2>&1) && fail "7947 was published"
finds "in use by swarmd for encrypted networks" <<<"$refusal" || fail "the refusal: $refusal"
ctl service create -d --no-resolve-image --name numbered --replicas 0 -p 80 busybox:latest true >/dev/null
is_numbered() { [ "$(ctl service inspect numbered | jq '.[0].Endpoint.Ports[0].PublishedPort')" = 30001 ]; }
eventually 10 "an automatic port that skips the daemon's" is_numbered

# The clients of two listeners together leave descriptors, and the first clients of a third one are served.
in_node python3 - "$socket" "$(cat "$CLUSTER_DIR/n1/swarmd.pid")" <<'PYTHON' || fail "a crowd took the last descriptors"
import os, signal, socket, sys, time
signal.alarm(30)
def used(): return len(os.listdir(f"/proc/{sys.argv[2]}/fd"))
crowd = [socket.create_connection(("127.0.0.1", 8080)) for _ in range(200)]
for _ in range(200):
    crowd.append(socket.socket(socket.AF_UNIX))
    crowd[-1].connect(sys.argv[1])
while used() < 295: time.sleep(0.02)
with socket.create_connection(("198.18.0.99", 30000)) as scraper:
    scraper.sendall(b"GET /metrics HTTP/1.1\r\nHost: d\r\n\r\n")
    assert scraper.recv(4096).startswith(b"HTTP/1.1 200")
assert used() < 360, used()
PYTHON
eventually 10 "the API after the crowd" ctl node ls

# A client beyond the limit is told so.
python3 - "$socket" <<'PYTHON' || fail "a client beyond the limit gets no error"
import socket, sys
clients = []
for _ in range(201):
    clients.append(socket.socket(socket.AF_UNIX))
    clients[-1].connect(sys.argv[1])
    clients[-1].sendall(b"GET /_ping HTTP/1.1\r\nHost: d\r\n\r\n")
    response = clients[-1].recv(4096)
assert response.startswith(b"HTTP/1.1 503") and b"at most 200 API clients" in response, response
PYTHON

# Like ZFS before 2.2, ramfs takes an overlay's mount but not its renames. That daemon is in no swarm.
cluster kill 1
mkdir "$CLUSTER_DIR/ram"
echo "mount -t ramfs ramfs $CLUSTER_DIR/ram && exec \"\$@\"" >"$CLUSTER_DIR/boot"
DAEMON_WRAP="sh $CLUSTER_DIR/boot" DAEMON_ARGS="--data-dir $CLUSTER_DIR/ram/data" cluster start 1
reports "is on ramfs, which cannot hold the writable layers"
