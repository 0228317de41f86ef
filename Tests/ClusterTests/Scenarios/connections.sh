# What becomes of open connections when their task's node goes: they finish if it leaves, outlast a blip, and are reset
# once the task is replaced.
export SWARMD_GOSSIP_PROFILE=lan
source "$(dirname "$0")/common.sh"
cluster up 3 --managers 1 >/dev/null
source "$(dirname "$0")/readiness/tasks.sh"
source "$(dirname "$0")/readiness/outside.sh"

# Each echoes lines, and outlasts its stop signal.
for i in 2 3; do
  ctl service create -d --no-resolve-image --name "echo$i" --constraint "node.hostname==node$i" \
    -p "700$i:7" --stop-grace-period 5s busybox:latest nc -ll -p 7 -e cat >/dev/null
done
for i in 2 3; do eventually 30 "echo$i" runs "echo$i" 1; done

# connect PORT: through node 1; lines go to descriptor 3, answers and errors to $heard.
heard=$CLUSTER_DIR/heard
connect() {
  listens() { [ "$(echo hello | cluster client socat -t 0.5 - "TCP4:198.18.0.11:$1,connect-timeout=1")" = hello ]; }
  eventually 10 "port $1" listens "$1"
  exec 3> >(cluster client socat -d - "TCP4:198.18.0.11:$1" >"$heard" 2>&1)
  echo "first $1" >&3
  eventually 5 "an echo" finds "first $1" "$heard"
}
down() { docker node ls --format '{{.Hostname}} {{.Status}}' | finds "node$1 Down"; }

echo "== a node leaves"
connect 7002
cluster ctl 2 swarm leave >/dev/null 3>&- &
leaving=$!
eventually 10 "node 2 to be Down" down 2
for n in $(seq 10); do
  echo "line $n" >&3
  eventually 2 "line $n from the task that is stopping" finds "line $n" "$heard"
done
exec 3>&-
wait $leaving

echo "== a link blips"
connect 7003
cluster cut 3
echo "during the blip" >&3
is_withdrawn() { { cluster client socat /dev/null TCP4:198.18.0.11:7003,connect-timeout=0.3 2>&1 || true; } | finds refused; }
eventually 4 "the task to leave the balancer" is_withdrawn
cluster heal 3
eventually 10 "the echo on the same connection" finds "during the blip" "$heard"
is "the tasks after the blip" 1 "$(ctl service ps -q echo3 | wc -l)"

echo "== a node is lost"
ctl service update -d --reschedule-after 0s echo3 >/dev/null
cluster cut 3
echo "unheard" >&3
eventually 15 "a reset" finds -i "reset by peer" "$heard"
