# shellcheck shell=bash
# Node 3 gets a real crun. Sourced by placement.sh.
has_program micromamba crun || return 0
crun=$CLUSTER_DIR/crun
ln -s "$(conda_program crun)" "$crun"
third() { cluster docker 3 "$@"; }
runtime_of() { third inspect -f '{{.HostConfig.Runtime}}' "$1"; }
status_of() { "$@" >/dev/null 2>&1 && echo 0 || echo $?; }

if [ -e /sys/fs/cgroup/cgroup.controllers ] && ! "$crun" --version | finds +EBPF; then
  restart_third --add-runtime "crun=$crun"
  is "the runtime beside a crun that cannot restrict devices" runc "$(third info -f '{{.DefaultRuntime}}')"
  skip "containers under crun" "this crun cannot restrict devices with cgroup v2"
  return
fi
if grep -qs . /sys/fs/cgroup/unified/cgroup.controllers; then
  restart_third --add-runtime "crun=$crun"
  is "the runtime with hybrid cgroups" runc "$(third info -f '{{.DefaultRuntime}}')"
fi
# The node has its own mounts, so this turns hybrid cgroups into v1 for it alone.
[ ! -e /sys/fs/cgroup/unified/cgroup.controllers ] || on_host 3 umount /sys/fs/cgroup/unified
restart_third --add-runtime "crun=$crun"
create --name quick --constraint node.hostname==node3 --health-cmd true --health-interval 1s busybox:latest sleep 1000
eventually 30 "a healthy task under crun" runs quick 1
container=$(third ps -q --filter name=quick)
is "the runtime that nobody chose" crun "$(runtime_of "$container")"
third exec "$container" grep -q 'Seccomp:.2' /proc/1/status || fail "crun did not apply the seccomp profile"
third exec "$container" timeout 20 sh -c 'until cmp -s /proc/self/oom_score_adj /proc/1/oom_score_adj; do sleep 0.1; done' ||
  fail "an exec keeps its shim's OOM score"
is "the status of a missing program" 127 "$(status_of third run --rm busybox:latest absent)"
is "the status of a file that cannot run" 126 "$(status_of third run --rm busybox:latest /etc/passwd)"
# conda-forge's crun cannot do this itself.
third run --rm -v /etc/passwd:/file:ro busybox:latest grep -q ' /file .* ro,' /proc/mounts || fail "a read-only mount"

mv "$crun" "$crun.away"
is "the runtime once crun is uninstalled" runc "$(runtime_of "$(third create --name fallback busybox:latest true)")"
mv "$crun.away" "$crun"
third rm fallback >/dev/null
restart_third --add-runtime "crun=$crun" --default-runtime runc
is "the chosen default" runc "$(third info -f '{{.DefaultRuntime}}')"
third exec "$container" true || fail "the task did not keep crun"
docker service rm quick >/dev/null
