# What the package and its systemd units need of swarmd: the version, the readiness notification, and --stop-containers.
source "$(dirname "$0")/common.sh"
"$SWARM_BIN/swarmd" --version | finds -E '^swarmd version [0-9.]+, commit .' || fail "--version has another format"
cluster up 1 >/dev/null
node=$CLUSTER_DIR/n1 signals=$CLUSTER_DIR/signals
mkdir "$signals"
ctl service create --detach --no-resolve-image --name graceful --restart-condition on-failure --restart-delay 100ms \
  --stop-signal HUP --mount "type=bind,source=$signals,target=/signals" busybox:latest \
  sh -c 'trap "touch /signals/received; exit 0" HUP; touch /signals/ready; sleep 10000 & wait' >/dev/null
ctl run --detach --name stubborn --restart unless-stopped --stop-timeout 1 busybox:latest sleep 10000 >/dev/null
ctl run --detach --name paused --stop-timeout 1 busybox:latest sleep 10000 >/dev/null
ctl pause paused >/dev/null
eventually 20 "the signal handler" test -e "$signals/ready"

stop_containers() {
  timeout 60 nsenter -t "$(<"$node/holder.pid")" -m -n "$SWARM_BIN/swarmd" --data-dir "$node/data" \
    --run-dir /run/swarmd --host "$(cluster sock 1)" --stop-containers
}
stop_containers && fail "--stop-containers was accepted while the daemon runs"
cluster stop 1 TERM
stop_containers
[ -e "$signals/received" ] || fail "the task did not receive its stop signal"
only_the_holder_is_left() {
  [ "$(find /sys/fs/cgroup -path "*/$CLUSTER_NAME-1/*" -name cgroup.procs -exec cat {} + | sort -u)" = "$(<"$node/holder.pid")" ]
}
eventually 10 "containers, shims and containerd to exit" only_the_holder_is_left

# The machine boots again.
cluster kill 1
timeout 60 socat -u "UNIX-RECVFROM:$CLUSTER_DIR/notify" "CREATE:$CLUSTER_DIR/notification" &
eventually 10 "the notification socket" test -S "$CLUSTER_DIR/notify"
DAEMON_WRAP="env NOTIFY_SOCKET=$CLUSTER_DIR/notify" cluster start 1
wait $!
is "the notification" READY=1 "$(<"$CLUSTER_DIR/notification")"
both_run() { [ "$(ctl ps --format '{{.Names}}' | cut -d. -f1 | sort | xargs)" = "graceful stubborn" ]; }
eventually 30 "the task that exited with 0, and the container, to run again" both_run
