# What the package and its systemd units need of swarmd: the version, the readiness notification, the keeper, and
# --stop-containers.
source "$(dirname "$0")/common.sh"
"$SWARM_BIN/swarmd" --version | finds -E '^swarmd version [0-9.]+, commit .' || fail "--version has another format"
cluster up 1 >/dev/null
node=$CLUSTER_DIR/n1 signals=$CLUSTER_DIR/signals
mkdir "$signals"
ctl network create --driver overlay app >/dev/null
ctl service create --detach --no-resolve-image --name graceful --restart-condition on-failure --restart-delay 100ms \
  --network app --stop-signal HUP --mount "type=bind,source=$signals,target=/signals" busybox:latest \
  sh -c 'trap "echo goodbye; touch /signals/received; exit 0" HUP; touch /signals/ready; sleep 10000 & wait' >/dev/null
ctl run --detach --name stubborn --restart unless-stopped --stop-timeout 1 busybox:latest sleep 10000 >/dev/null
ctl run --detach --name paused --stop-timeout 1 busybox:latest sleep 10000 >/dev/null
ctl pause paused >/dev/null
eventually 20 "the signal handler" test -e "$signals/ready"

echo "== DNS and output outlive the daemon"
task=$(ctl ps --quiet --no-trunc --filter name=graceful)
task_pid=$(ctl inspect --format '{{.State.Pid}}' "$task")
resolves() { nsenter -t "$task_pid" -n dig +short +time=20 +tries=1 "$@" graceful @127.0.0.11 | finds '^10\.'; }
keeper() { on_host 1 cat /run/swarmd/keeper.pid; }
keeper_is_not() { [ "$(keeper)" != "$1" ]; }
kill -KILL "$(keeper)"
resolves || fail "no answer after the keeper's crash"
ctl run --detach --name writer --network none --volume "$signals:/signals" --log-opt max-size=200k --log-opt max-file=9 \
  busybox:latest sh -c 'printf "unfinished "; until [ -e /signals/write ]; do sleep 0.1; done
    seq 100 | xargs yes | head -n 2000; touch /signals/written' >/dev/null
cluster stop 1 KILL
touch "$signals/write"
resolves || fail "no answer without the daemon"
resolves +tcp || fail "no answer over TCP without the daemon"
eventually 10 "the writer to finish without the daemon" test -e "$signals/written"
# A copy of the program counts as another release.
old_keeper=$(keeper)
mkdir "$CLUSTER_DIR/upgrade"
cp "$SWARM_BIN/swarmd" "$CLUSTER_DIR/upgrade"
ln -s "$(realpath "$SWARM_BIN/swarmctl")" "$CLUSTER_DIR/upgrade"
SWARM_BIN=$CLUSTER_DIR/upgrade cluster start 1
eventually 10 "the new release's keeper" keeper_is_not "$old_keeper"
resolves || fail "no answer after the upgrade"
is "the writer's lines, counted by their words" "1 101 1999 100" "$(ctl logs writer | awk '{ print NF }' | uniq -c | xargs)"

echo "== shutdown"
stop_containers() {
  timeout 60 nsenter -t "$(<"$node/holder.pid")" -m -n "$SWARM_BIN/swarmd" --data-dir "$node/data" \
    --run-dir /run/swarmd --host "$(cluster sock 1)" --stop-containers
}
stop_containers && fail "--stop-containers was accepted while the daemon runs"
cluster stop 1 TERM
stop_containers
[ -e "$signals/received" ] || fail "the task did not receive its stop signal"
grep -q goodbye "$node/data/containers/$task/$task-json.log" || fail "the output during the shutdown was not logged"
only_the_holder_is_left() {
  [ "$(find /sys/fs/cgroup -path "*/$CLUSTER_NAME-1/*" -name cgroup.procs -exec cat {} + | sort -u)" = "$(<"$node/holder.pid")" ]
}
eventually 10 "containers, shims, containerd and the keeper to exit" only_the_holder_is_left

# The machine boots again.
cluster kill 1
timeout 60 socat -u "UNIX-RECVFROM:$CLUSTER_DIR/notify" "CREATE:$CLUSTER_DIR/notification" &
eventually 10 "the notification socket" test -S "$CLUSTER_DIR/notify"
DAEMON_WRAP="env NOTIFY_SOCKET=$CLUSTER_DIR/notify" cluster start 1
wait $!
is "the notification" READY=1 "$(<"$CLUSTER_DIR/notification")"
both_run() { [ "$(ctl ps --format '{{.Names}}' | cut -d. -f1 | sort | xargs)" = "graceful stubborn" ]; }
eventually 30 "the task that exited with 0, and the container, to run again" both_run
