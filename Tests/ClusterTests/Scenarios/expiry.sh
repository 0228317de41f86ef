# Every certificate ends while all nodes are off: managers certify themselves anew, a worker proves who it was. Then the
# gossip's key changes under running managers, and a worker that was away takes the new one when it is back.
source "$(dirname "$0")/common.sh"
cluster up 4 >/dev/null
docker service create -d --name web --replicas 4 busybox:latest sleep 10000 >/dev/null 2>&1
eventually 20 "four tasks" runs web 4
all_pids() { local i; for i in 1 2 3 4; do cluster docker $i ps -q | xargs -r "$root/Scripts/cluster" docker $i inspect --format '{{.State.Pid}}'; done | sort; }
before=$(all_pids)
clock=$CLUSTER_DIR/clock.so ahead=$CLUSTER_DIR/ahead days=$((100 * 86400))
# shift_clocks SECONDS: all nodes' at once, also while they run; a file that is half written would say another time.
shift_clocks() { echo "$1" >"$ahead.new"; mv "$ahead.new" "$ahead"; }
"$(command -v clang || command -v cc)" -shared -fPIC -O2 -o "$clock" "$root/Scripts/trials.d/shifted-clock.c"
for i in 1 2 3 4; do cluster stop $i TERM; done
# A certificate lasts for 90 days.
shift_clocks $days
export DAEMON_WRAP="env LD_PRELOAD=$clock CLOCK_SHIFT=$ahead"
export DAEMON_ARGS="--dashboard-addr :9000"
for i in 1 2 3 4; do cluster start $i & done; wait
ready() { [ "$(ctl node ls --format '{{.Status}}' | grep -c Ready)" = 4 ]; }
eventually 40 "four nodes to be Ready after 100 days" ready
scaled() { docker service scale -d web=5; }
eventually 10 "a write" scaled
eventually 20 "five tasks" runs web 5
[ -z "$(comm -23 <(echo "$before") <(all_pids))" ] || fail "a healthy task was restarted"

# The key is as old as the swarm. A new one is made known, sealed with after five minutes, and alone after five more.
changes() { cluster logs "$1" | grep -c "gossip encryption keys updated" || true; }
followed() { local i; for i in 1 2 3; do [ "$(changes $i)" -ge "$1" ] || return 1; done; }
unopened() { local i; for i in 1 2 3; do cluster logs $i; done | finds 'failed to decrypt a gossip datagram'; }
cluster stop 4 TERM
missed=$(changes 4)
for step in 1 2 3; do
  eventually 15 "the managers to take step $step of the gossip's new key" followed $step
  shift_clocks $((days + step * 301))
done
unopened && fail "a manager's gossip was sealed with a key that another one did not have"
cluster start 4
eventually 10 "the old key, with which node 4 still seals, to open nothing" unopened
caught_up() { [ "$(changes 4)" -gt "$missed" ]; }
eventually 10 "node 4 to take the new key" caught_up

# A certificate is renewed before it ends, in the background: at the latest when four fifths of its life are over.
renewals() { cluster logs "$1" | grep -c 'node certificate renewed' || true; }
counts=$(for i in 1 2 3 4; do renewals $i; done)
shift_clocks $((days + 75 * 86400))
renewed() { local i=0 count; for count in $counts; do i=$((i + 1)); [ "$(renewals $i)" -gt "$count" ] || return 1; done; }
eventually 30 "every node to renew its certificate in time" renewed
eventually 20 "four nodes to be Ready with them" ready
[ -z "$(comm -23 <(echo "$before") <(all_pids))" ] || fail "a healthy task was restarted by the renewal"

# For a moment every clock is a hundred days ahead, and all certify themselves: these certificates count from then on only.
counts=$(for i in 1 2 3 4; do renewals $i; done)
shift_clocks $((days + 175 * 86400))
eventually 30 "every node to renew its certificate in the future" renewed
shift_clocks $((days + 75 * 86400))
back() { ready && [ "$(ctl node ls --format '{{.ManagerStatus}}' | grep -cE 'Leader|Reachable')" = 3 ]; }
eventually 60 "the nodes to trust each other again" back
rescaled() { docker service scale -d web=4; }
eventually 20 "a write" rescaled

# The root has expired too. The swarm goes on, and the root can be replaced.
eventually 20 "four tasks" runs web 4
before=$(docker service ps -q -f desired-state=running web | sort) expired=$(docker swarm ca)
counts=$(for i in 1 2 3 4; do renewals $i; done)
is "the warnings so far" "" "$(expiring)"
fingerprint() { cluster client openssl s_client -connect 198.18.0.11:9000 </dev/null 2>/dev/null | openssl x509 -noout -fingerprint; }
first=$(fingerprint)
shift_clocks $((21 * 365 * 86400))
eventually 60 "every node to renew its certificate under the expired root" renewed
eventually 60 "the nodes to trust each other under the expired root" back
for i in 1 4; do is "the warnings of node $i" swarm-root "$(expiring $i)"; done
[ "$(fingerprint)" != "$first" ] || fail "the dashboard's certificate was not renewed"
eventually 60 "a rotation" ctl swarm ca --rotate -q
is_calm() { [ -z "$(expiring 1)$(expiring 4)" ]; }
eventually 20 "the end of the warnings" is_calm
[ "$(docker swarm ca)" != "$expired" ] || fail "the expired root is still in use"
is "the tasks" "$before" "$(docker service ps -q -f desired-state=running web | sort)"
