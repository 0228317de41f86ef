#!/usr/bin/env bash
# Volumes from a real plugin, `rclone serve docker`, that runs on one of two nodes.
# shellcheck source=Tests/ClusterTests/Scenarios/common.sh
source "$(dirname "$0")/common.sh"
has_program micromamba "all checks, which use rclone" || exit 0
[ -c /dev/fuse ] || fail "rclone needs /dev/fuse"
rclone=$(conda_program rclone)
cluster up 2 >/dev/null
remote=$CLUSTER_DIR/remote
mkdir -p "$remote"
echo "from the remote" >"$remote/old"
worker() { cluster docker 2 "$@"; }
is_mounted() { on_host 2 grep -q " $CLUSTER_DIR/mounts/t_files " /proc/self/mounts; }
is_unmounted() { ! is_mounted; }

error=$(worker volume create --driver rclone files 2>&1) && fail "a volume of a missing plugin was created"
grep -qF 'plugin "rclone" not found' <<<"$error" || fail "the error for a missing plugin: $error"

cat >"$CLUSTER_DIR/stack.yml" <<YAML
version: "3.9"
services:
  app:
    image: busybox:latest
    command: [sh, -c, "cp /data/old /data/new; exec sleep 1000"]
    stop_signal: SIGKILL
    volumes: ["files:/data"]
volumes:
  files:
    driver: rclone:latest
    driver_opts: {remote: "$remote", allow_other: "true"}
YAML
docker stack deploy --resolve-image never -c "$CLUSTER_DIR/stack.yml" t >/dev/null
is_waiting() { docker service ps --no-trunc t_app | finds "missing plugin on 2 nodes"; }
eventually 20 "the task to wait for the plugin" is_waiting

on_host 2 mkdir -p /run/docker/plugins
nsenter -t "$(cat "$CLUSTER_DIR/n2/holder.pid")" -m -n -- "$rclone" serve docker --config /dev/null \
  --socket-addr /run/docker/plugins/rclone.sock --base-dir "$CLUSTER_DIR/mounts" --cache-dir "$CLUSTER_DIR/cache" \
  >"$CLUSTER_DIR/rclone.log" 2>&1 &
plugin=$!
clean_up() {
  local status=$?
  set +e
  kill $plugin && wait $plugin
  (exit "$status"); finish
}
trap clean_up EXIT
eventually 60 "the task to start once the plugin has" runs t_app 1
is "the task's node" node2 "$(docker service ps --filter desired-state=running --format '{{.Node}}' t_app)"
eventually 10 "the task's file on the remote" grep -q "from the remote" "$remote/new"
is "the node's drivers" "[local rclone]" "$(worker info --format '{{.Plugins.Volume}}')"
is "the listed volume" "rclone t_files" "$(worker volume ls --format '{{.Driver}} {{.Name}}')"
is "the mount's driver" rclone "$(worker inspect --format '{{(index .Mounts 0).Driver}}' "$(worker ps -q)")"

# The mount outlives the daemon, and the next daemon undoes it when the task stops.
cluster stop 2 KILL
cluster start 2
is "the file after a restart" "from the remote" "$(worker exec "$(worker ps -q)" cat /data/old)"
docker service scale -d t_app=0 >/dev/null
eventually 30 "the volume to be unmounted" is_unmounted

# A container finds the volume by its name alone, gives it up when it exits, and gets it again.
is "a container's file" "from the remote" "$(worker run --name reader -v t_files:/data busybox:latest cat /data/old)"
eventually 15 "the volume to be unmounted after an exit" is_unmounted
is "the file in a second run" "from the remote" "$(worker start --attach reader)"
is "a copy from the stopped container" "from the remote" "$(worker cp reader:/data/old - | tar -xO)"
worker volume create t_files 2>/dev/null && fail "a local volume took the name of the plugin's"
worker volume rm t_files 2>/dev/null && fail "a volume in use was removed"
worker rm reader >/dev/null

worker volume prune --force >/dev/null
is "the volumes after a prune" t_files "$(worker volume ls -q)"
eventually 30 "removing the volume" worker volume rm t_files
is "the volumes after the removal" "" "$(worker volume ls -q)"
is_unmounted || fail "a removed volume is still mounted"
is_consistent 1
