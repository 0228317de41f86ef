# The unnamed volumes of a task that the release has started. Source it after features.sh and leaders.sh.
# Their adoption raises the level in use, so no node can be downgraded afterwards.
# shellcheck disable=SC2154
unnamed_paths=(/data /srv/db)

import_unnamed_image() {
  cluster ctl 3 image import -c 'ENV PATH=/bin' -c 'VOLUME ["/data", "/srv/db"]' - unnamed:1 <"$CLUSTER_DIR/busybox.tar" >/dev/null
}
# describe_unnamed FILTER: the jq filter's result for the running container.
describe_unnamed() { api 3 "/containers/$(container_of 3 unnamed)/json" | jq -r "$1"; }
unnamed_rows() { in_service 3 unnamed cat "${unnamed_paths[@]/%//rows}" | xargs; }

# Node 3 runs the release, which gives /srv/db a volume of its own although it lies below a mount.
create_unnamed() {
  ctl service create --detach --quiet --no-resolve-image --stop-signal KILL --restart-delay 100ms --name unnamed \
    --constraint node.hostname==node3 --mount source=outer,target=/srv unnamed:1 sleep 1000000 >/dev/null
  eventually 60 "the task with unnamed volumes" in_service 3 unnamed sh -c 'echo plain >/data/rows; echo below >/srv/db/rows'
  mapfile -t unnamed_volumes < <(describe_unnamed '.Mounts[] | select(.Destination != "/srv").Name')
  is "the unnamed volumes under release $release" 2 ${#unnamed_volumes[@]}
  unnamed_process=$(describe_unnamed '"\(.Id) \(.State.Pid) \(.State.StartedAt)"')
}

has_other_unnamed() { container_of 3 unnamed | finds -vx "$1"; }
# All nodes run this tree. This removes the service.
check_unnamed() {
  local name crashed
  for name in "${unnamed_volumes[@]}"; do await_volume "$name" '.Node == "node3"'; done
  is "the container after the adoption" "$unnamed_process" "$(describe_unnamed '"\(.Id) \(.State.Pid) \(.State.StartedAt)"')"
  crashed=$(container_of 3 unnamed)
  cluster ctl 3 kill "$crashed" >/dev/null
  eventually 60 "the task after the crash" has_other_unnamed "$crashed"
  is "the adopted volumes after a crash" "plain below" "$(unnamed_rows)"
  ctl service rm unnamed >/dev/null
  eventually 30 "the container to end" has_no_container 3 unnamed
}
