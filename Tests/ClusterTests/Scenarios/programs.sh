# containerd 2 and a newer runc are installed under a node that serves requests, and then runc breaks.
source "$(dirname "$0")/common.sh"
source "$root/Scripts/lib.d/newest.sh"
newest=$(newest_runtime)
# The node gets a /usr of its own, and starts on the machine's programs.
layer=$CLUSTER_DIR/layer
cat >"$scenario_dir/boot" <<END
mkdir -p $layer && mount -t tmpfs tmpfs $layer && mkdir $layer/upper $layer/work &&
  mount -t overlay overlay -o lowerdir=/usr,upperdir=$layer/upper,workdir=$layer/work /usr && exec "\$@"
END
NODE_RUNTIME='' SWARMD_DEFAULT_RUNTIME=runc DAEMON_WRAP="sh $scenario_dir/boot" cluster up 1 >/dev/null
on_host 1 mountpoint -q /usr || fail "the node shares /usr with the machine"
# replace FILE NAME: as dpkg does it.
replace() {
  local path
  path=$(realpath "$(PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin type -P "$2")")
  on_host 1 install "$1" "$path.new" && on_host 1 mv "$path.new" "$path"
}
running_version() { "/proc/$(on_host 1 cat /run/swarmd/containerd/containerd.pid)/exe" --version; }
create() { ctl service create -d --no-resolve-image --stop-grace-period 1s --name "$@" >/dev/null; }
create web -p 8080:80 --health-cmd true --health-interval 1s --health-retries 1 busybox:latest sh -c "$who"
eventually 20 "the first task" runs web 1
before=$(ctl task-pid web.1) container=$(ctl ps -q)

echo "== containerd is replaced under requests"
# repeat NAME CMD...: until the file `done` exists.
repeat() {
  until [ -e "$CLUSTER_DIR/done" ]; do
    if "${@:2}" >>"$CLUSTER_DIR/said" 2>&1 </dev/null; then echo "ok $1"; else echo "failed $1"; fi >>"$CLUSTER_DIR/requests"
    sleep 0.1
  done
}
exits_with_3() { local status=0; ctl run --rm busybox:latest sh -c 'sleep 0.3; exit 3' || status=$?; [ $status = 3 ]; }
imports() { ctl image import - imported <"$CLUSTER_DIR/busybox.tar"; }
clients=()
repeat run exits_with_3 & clients+=($!)
repeat exec ctl exec "$container" true & clients+=($!)
repeat import imports & clients+=($!)
repeat page cluster client curl -fsS -m 20 -o /dev/null http://198.18.0.11:8080/ & clients+=($!)
has_runs() { [ "$(grep -c ' run$' "$CLUSTER_DIR/requests")" -ge "$1" ]; }
eventually 20 "the first requests" has_runs 1
[ "$(running_version)" != "$("$newest/containerd" --version)" ] || fail "the node started on the newest containerd"
# The shim comes first, which the running containerd cannot start.
for program in containerd-shim-runc-v2 runc containerd; do replace "$newest/$program" $program; done
is_new() { [ "$(running_version)" = "$("$newest/containerd" --version)" ]; }
eventually 30 "the new containerd" is_new
eventually 30 "requests after the upgrade" has_runs $(($(grep -c ' run$' "$CLUSTER_DIR/requests") + 3))
touch "$CLUSTER_DIR/done"
wait "${clients[@]}"
! grep ^failed "$CLUSTER_DIR/requests" || fail "requests failed: $(grep -v ^sha256 "$CLUSTER_DIR/said" | tail -5)"
echo "none of $(wc -l <"$CLUSTER_DIR/requests") requests failed"
is "the task's process" "$before" "$(ctl task-pid web.1)"
is "the tasks" 1 "$(ctl service ps -q web | wc -l)"

echo "== runc breaks"
printf '#!/bin/sh\nexit 127\n' >"$CLUSTER_DIR/broken"
replace "$CLUSTER_DIR/broken" runc
says() { "${@:2}" >"$CLUSTER_DIR/said" 2>&1 || true; grep -q "$1" "$CLUSTER_DIR/said"; }
eventually 10 "the list of nodes says so" says 'cannot start containers' ctl node ls
says 'cannot start containers' ctl doctor || fail "doctor: $(cat "$CLUSTER_DIR/said")"
! grep 'containerd answers' "$CLUSTER_DIR/said" || fail "doctor also calls the runtime ok"
create late busybox:latest sleep 1000
eventually 10 "the reason for the wait" says 'cannot start containers' ctl explain late
is "the new task's node" "" "$(ctl service ps --format '{{.Node}}' late)"
replace "$newest/runc" runc
eventually 20 "the task after the repair" runs late 1
is "the first task's process" "$before" "$(ctl task-pid web.1)"

echo "== a task with the old shim is updated"
ctl service update -q --force web >/dev/null
! kill -0 "$before" 2>/dev/null || fail "the old task still runs"
rm "$scenario_dir/boot"
