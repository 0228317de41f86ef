# Bad tokens, bad addresses, bad wishes, a lost quorum, a full disk: refused in words that say what to do, and survived.
export SWARMD_GOSSIP_PROFILE=lan
source "$(dirname "$0")/common.sh"
on() { local i=$1; shift; cluster ctl "$i" "$@"; }
# refuses SECONDS WHAT WORDS CMD...: CMD fails without hanging, and its words match the expression. SECONDS is enough on
# an idle machine.
refuses() {
  local seconds=$((3 * $1)) what=$2 words=$3 said status=0 since=$SECONDS; shift 3
  said=$("$@" 2>&1) || status=$?
  [ $status != 0 ] || fail "$what was not refused: $said"
  [ $((SECONDS - since)) -le "$seconds" ] || fail "$what: refused after $((SECONDS - since)) s: $said"
  grep -Eq "$words" <<<"$said" || fail "$what: '$said' does not say '$words'"
  echo "   $what: $said"
}
no_leader='The swarm does not have a leader.*swarm init --force-new-cluster'
# pids_on I...: the process ids of the containers on these nodes.
pids_on() { local i; for i in "$@"; do cluster docker $i ps -q | xargs -r "$root/Scripts/cluster" docker $i inspect --format '{{.State.Pid}}'; done | sort; }
cluster up 5 >/dev/null
cluster add 6; cluster add 8

echo "== a manager on a small disk, in a swarm of its own"
disk=$CLUSTER_DIR/n8/data/swarm
in_8() { nsenter -t "$(cat "$CLUSTER_DIR/n8/holder.pid")" -m -- "$@"; }
mkdir -p "$disk"; in_8 mount -t tmpfs -o size=12m tmpfs "$disk"
# What a kill in the midst of an earlier "swarm init" leaves.
cluster stop 8 TERM; in_8 sh -c "echo left >$disk/raft.db"; cluster start 8
on 8 swarm init --advertise-addr 198.18.0.18 >/dev/null
on 8 service create -d --name kept --stop-grace-period 1s --replicas 2 -p 8088:80 busybox:latest sh -c "$who" >/dev/null
kept() { [ "$(on 8 service ps kept --format '{{.CurrentState}}' | grep -c ^Running)" = 2 ]; }
eventually 20 "two tasks on node 8" kept

echo "== tokens"
worker=$(on 1 swarm join-token -q worker); manager=$(on 1 swarm join-token -q manager); other=$(on 8 swarm join-token -q worker)
join() { on 6 swarm join --advertise-addr 198.18.0.16 --token "$@"; }
last=${worker: -1}; typo=${worker%?}$([ "$last" = a ] && echo b || echo a)
refuses 5 "no token" "[Tt]oken" join "" 198.18.0.11:2377
refuses 5 "words that are no token" "[Tt]oken" join hello 198.18.0.11:2377
refuses 5 "a mistyped token" "valid join token.*mistyped" join "$typo" 198.18.0.11:2377
refuses 5 "another cluster's token" "another cluster" join "$other" 198.18.0.11:2377
wrong=${worker:0:58}$([ "${worker:58:1}" = a ] && echo b || echo a)${worker:59}
refuses 5 "a wrong digest of the CA" "does not match fingerprint.*get a new one" join "$wrong" 198.18.0.11:2377
new=$(on 2 swarm join-token --rotate -q worker)
refuses 5 "a rotated token" "valid join token.*rotated" join "$worker" 198.18.0.13:2377
is "the state of the refused node" inactive "$(on 6 info --format '{{.Swarm.LocalNodeState}}')"

echo "== addresses"
refuses 8 "an address where nobody is" "198.18.0.99:2377.*(reach|unreachable|timed out|timeout|no answer in time)" join "$new" 198.18.0.99:2377
refuses 8 "a port where nobody listens" "198.18.0.11:2399.*refused" join "$new" 198.18.0.11:2399
refuses 8 "a worker's address" "198.18.0.14|manager" join "$new" 198.18.0.14:2377
refuses 8 "what is no address" "nonsense:::" join "$new" nonsense:::
# Whoever is let in and fails over its own addresses stays in the swarm, dead: see the number of nodes below.
own() { on 6 swarm join --token "$manager" "$@" 198.18.0.12:2377; }
refuses 5 "an own address that is none" "advertise address must be" own --advertise-addr eth9
refuses 5 "tunnels to what is no address" "data path address must be" own --data-path-addr eth9
refuses 5 "listening at another machine's address" "cannot listen" own --listen-addr 198.18.0.99:2377
refuses 5 "peers at the port of gossip" "cannot listen" own --listen-addr 0.0.0.0:7946
is "the state of the refused node" inactive "$(on 6 info --format '{{.Swarm.LocalNodeState}}')"
is "nodes after refusals" 5 "$(on 1 node ls -q | wc -l)"

echo "== a worker's token makes a worker"
join "$new" --availability drain 198.18.0.12:2377 >/dev/null
is "how the node came" Drain "$(on 1 node ls --filter name=node6 --format '{{.Availability}}')"
on 1 node update --availability active node6 >/dev/null
is "the role by a worker's token" false "$(on 6 info --format '{{.Swarm.ControlAvailable}}')"
refuses 5 "joining twice" "already part of a swarm" join "$new" 198.18.0.12:2377
refuses 5 "joining twice with a manager's token" "already part of a swarm" join "$manager" 198.18.0.12:2377
refuses 5 "a worker that makes a swarm" "already part of a swarm" on 6 swarm init
refuses 5 "a manager that makes a swarm" "already part of a swarm" on 1 swarm init
refuses 5 "a worker that makes it anew" "worker" on 6 swarm init --force-new-cluster

echo "== the last manager, a dead node"
refuses 5 "demoting the last manager" "last manager" on 8 node demote node8
refuses 5 "removing the last manager" "demoted to worker before removal" on 8 node rm node8
refuses 5 "removing it by force" "demoted to worker before removal" on 8 node rm --force node8
refuses 5 "a last manager that leaves" "Removing the last manager erases all current state of the swarm. Use .--force. to ignore" on 8 swarm leave
refuses 5 "a manager that leaves" "participating as a manager" on 2 swarm leave
cluster kill 6
dead() { on 1 node ls --format '{{.Hostname}} {{.Status}}' | finds 'node6 Down'; }
eventually 15 "node 6 to be Down" dead
refuses 5 "promoting a dead node" "down and can't be promoted" on 1 node promote node6
on 3 node rm node6 >/dev/null

echo "== a node that was removed while it was away"
cluster start 6
removed() { [ "$(on 6 info --format '{{.Swarm.LocalNodeState}}')" = inactive ] && on 6 info | finds 'removed from its swarm by a manager'; }
eventually 20 "node 6 to know that it was removed" removed
is "nodes after it came back" 5 "$(on 1 node ls -q | wc -l)"

echo "== a clock that is two hours off"
clock=$CLUSTER_DIR/clock.so
"$(command -v clang || command -v cc)" -shared -fPIC -O2 -o "$clock" "$root/Scripts/trials.d/shifted-clock.c"
cluster add 7
ready7() { on 1 node ls --format '{{.Hostname}} {{.Status}}' | finds 'node7 Ready'; }
gone7() { on 1 node rm node7; }
for shift in -7200 7200; do
  cluster stop 7 TERM; DAEMON_WRAP="env LD_PRELOAD=$clock CLOCK_SHIFT=$shift" cluster start 7
  on 7 swarm join --advertise-addr 198.18.0.17 --token "$new" 198.18.0.12:2377 >/dev/null || fail "no node joins whose clock is $shift s off"
  eventually 20 "a node whose clock is $shift s off to be Ready" ready7
  on 7 swarm leave >/dev/null
  eventually 20 "it to be Down and removed" gone7
done
cluster kill 7

echo "== a full disk"
before=$(pids_on 8)
write_fails() {
  in_8 sh -c "cat /dev/zero >>$disk/ballast" 2>/dev/null || true
  ! on 8 service create -d --name "x$RANDOM$RANDOM" --replicas 0 busybox:latest sleep 1 >"$CLUSTER_DIR/said" 2>&1
}
# The log first uses up the room that its files already have, and may find more of it after a refusal.
full() { write_fails && write_fails && write_fails; }
eventually 120 "writes to be refused" full
refuses 12 "a write on a full disk" "cannot write its log.*free space" on 8 service create -d --name no --replicas 0 busybox:latest sleep 1
is "a read on a full disk" kept "$(on 8 service ls --format '{{.Name}}' | grep -x kept)"
is "the page on a full disk" 200 "$(cluster client curl -sS -m 5 -o /dev/null -w '%{http_code}' http://198.18.0.18:8088/cgi-bin/who)"
cluster stop 8 TERM; cluster start 8
is "processes after a start on a full disk" "$before" "$(pids_on 8)"
refuses 15 "a read by a manager that cannot lead for want of disk" "cannot write its log.*free space" on 8 service ls
is "the page after a start on a full disk" 200 "$(cluster client curl -sS -m 5 -o /dev/null -w '%{http_code}' http://198.18.0.18:8088/cgi-bin/who)"
in_8 rm "$disk/ballast"
writes() { on 8 service create -d --name later --replicas 0 busybox:latest sleep 1; }
eventually 15 "writes to be accepted again" writes
is "processes over a full disk" "$before" "$(pids_on 8)"

echo "== a damaged log"
state() { on "$1" info --format '{{.Swarm.LocalNodeState}}'; }
cluster stop 4 TERM; rm -f "$CLUSTER_DIR"/n4/data/swarm/raft.db-*
echo damaged >"$CLUSTER_DIR/n4/data/swarm/raft.db"; cluster start 4
ready4() { [ "$(state 4)" = active ] && on 1 node ls --format '{{.Hostname}} {{.Status}}' | finds 'node4 Ready'; }
eventually 20 "a worker to go on without its log" ready4
# A manager that lost it must not vote with votes that it has forgotten; the others give it all it needs.
flip='import sys
with open(sys.argv[1], "r+b") as log:
    data = bytearray(log.read())
    for place in range(4000, len(data), 4096): data[place] ^= 1
    log.seek(0); log.write(data)'
mended() { [ "$(state 3)" = active ]; }
promoted3() { on 1 node promote node3; }
voting3() { on 3 node ls --format '{{.Hostname}} {{.ManagerStatus}}' | finds 'node3 Reachable'; }
for harm in missing damaged; do
  cluster stop 3 TERM
  if [ $harm = missing ]; then rm -f "$CLUSTER_DIR"/n3/data/swarm/raft.db*; else python3 -c "$flip" "$CLUSTER_DIR/n3/data/swarm/raft.db"; fi
  cluster start 3
  is "the state of a manager whose log is $harm" error "$(state 3)"
  refuses 5 "reading from a manager whose log is $harm" "$harm.*node demote.*node promote" on 3 service ls
  on 1 node demote node3 >/dev/null
  eventually 40 "it to be a worker with a log of its own" mended
  eventually 10 "its promotion" promoted3
  eventually 20 "it to be a manager again" voting3
done
cluster stop 8 TERM; in_8 sh -c "rm -f $disk/raft.db-*; echo damaged >$disk/raft.db"; cluster start 8
is "the state of a manager with a damaged log" error "$(state 8)"
refuses 5 "reading from a manager with a damaged log" "raft.db.*damaged.*node demote.*backup.*force-new-cluster" on 8 service ls
refuses 5 "leaving with a damaged log" "raft.db.*damaged" on 8 swarm leave
is "processes beside a damaged log" "$before" "$(pids_on 8)"
is "the page beside a damaged log" 200 "$(cluster client curl -sS -m 5 -o /dev/null -w '%{http_code}' http://198.18.0.18:8088/cgi-bin/who)"
on 8 swarm leave --force >/dev/null || fail "a manager with a damaged log cannot leave"
is "the state after leaving" inactive "$(state 8)"

echo "== the quorum is lost"
on 1 network create -d overlay app >/dev/null
on 1 service create -d --name web --network app --replicas 6 -p 8080:80 --constraint node.role==worker busybox:latest sh -c "$who" >/dev/null
on 1 service create -d --name probe --mode global --network app busybox:latest sleep 10000 >/dev/null
eventually 40 "web" runs web 6
eventually 40 "probe" runs probe 5
probe=$(on 1 node ps node4 --filter desired-state=running --no-trunc --format '{{.ID}} {{.Name}}' | awk '$2 ~ /^probe/ {print $1}')
told() { cluster enter 4 "$probe" dig +short +time=1 +tries=1 "$1" @127.0.0.11; }
vip=$(told web)
balanced() {
  is "$1: the names" 6 "$(told tasks.web | wc -l)"
  local served; served=$({ cluster enter 4 "$probe" curl -sS -m 2 -H 'Connection: close' "http://$vip/cgi-bin/who?[1-24]" || true; } | awk '{print $1}')
  is "$1: answers behind the virtual address" 24 "$(wc -l <<<"$served")"
  [ "$(sort -u <<<"$served" | wc -l)" -ge 5 ] || fail "$1: only $(sort -u <<<"$served" | xargs) answer"
  is "$1: the page through node 5" 200 "$(cluster client curl -sS -m 5 -o /dev/null -w '%{http_code}' http://198.18.0.15:8080/cgi-bin/who)"
}
balanced "before"
before=$(pids_on 1 4 5)
cluster kill 2; cluster kill 3
# Gossip says so: there is nobody left who could decide it.
without_dead() { [ "$(told tasks.probe | wc -l)" = 3 ]; }
eventually 5 "the dead nodes' tasks to be out of the names" without_dead
lost() { ! on 1 service ls >"$CLUSTER_DIR/said" 2>&1 && grep -q "$no_leader" "$CLUSTER_DIR/said"; }
eventually 20 "reads to be refused" lost
refuses 15 "a read without a quorum" "$no_leader" on 1 service ls
is "the API's status without a quorum" 500 "$(curl -s -o /dev/null -w '%{http_code}' --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" http://d/services)"
refuses 15 "a read of nodes without a quorum" "$no_leader" on 1 node ls
refuses 15 "a write without a quorum" "$no_leader" on 1 service create -d --name no busybox:latest sleep 1
refuses 15 "scaling without a quorum" "$no_leader" on 1 service scale -d web=1
leaving() { local said; said=$(on 1 swarm leave 2>&1 || true); grep -q 'Removing this node leaves 0 managers out of 3.*Raft quorum' <<<"$said"; }
eventually 10 "leaving to be refused for the lost quorum" leaving
balanced "without managers"
is "processes without a quorum" "$before" "$(pids_on 1 4 5)"

echo "== made anew by one command"
refuses 20 "an address that is not here" "cannot listen" \
  on 1 swarm init --force-new-cluster --advertise-addr 198.18.0.11 --listen-addr 198.18.0.99:2377
since=$SECONDS
on 1 swarm init --force-new-cluster --advertise-addr 198.18.0.11 >/dev/null || fail "nothing is left after a wrong address"
served() { on 1 service ls -q; }
eventually 10 "reads after --force-new-cluster" served
attached() { [ "$(on 1 node ls --format '{{.Hostname}} {{.Status}}' | grep -c 'node[145] Ready')" = 3 ]; }
eventually 20 "the workers to be Ready" attached
echo "   anew after $((SECONDS - since)) s"
is "managers" 1 "$(on 1 node ls --filter role=manager -q | wc -l)"
is "the page afterwards" 200 "$(cluster client curl -sS -m 5 -o /dev/null -w '%{http_code}' http://198.18.0.15:8080/cgi-bin/who)"
on 1 service create -d --name after --replicas 3 busybox:latest sleep 10000 >/dev/null
eventually 20 "a service created afterwards" runs after 3
balanced "afterwards"
[ -z "$(comm -23 <(echo "$before") <(pids_on 1 4 5))" ] || fail "a healthy task was restarted by --force-new-cluster"
cluster add 9
on 9 swarm join --token "$(on 1 swarm join-token -q manager)" 198.18.0.11:2377 >/dev/null || fail "no node joins afterwards"
ready9() { on 9 node ls --format '{{.Hostname}} {{.Status}} {{.ManagerStatus}}' | finds 'node9 Ready Reachable'; }
eventually 20 "the new node to be a manager" ready9

echo "== lost managers that come back obey the new swarm"
cluster start 2; cluster start 3
back() { [ "$(on 1 node ls --format '{{.Hostname}} {{.Status}}|{{.ManagerStatus}}' | grep -c 'node[23] Ready|$')" = 2 ]; }
eventually 20 "them to be workers" back
balanced "with them"
on 1 node promote node3 >/dev/null || fail "a lost manager that came back cannot be promoted"
eventually 20 "one of them to be a manager again" voting3
