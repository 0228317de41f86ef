# What a process sees in a container, under swarmd and under Docker Engine 20.10: signals, limits, capabilities,
# mounts, umask and seccomp. Where current Docker differs from 20.10, swarmd follows current Docker; see `expected`.
# shellcheck source=/dev/null
source "$(dirname "$0")/common.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/lib/oracle.sh
source "$(dirname "$0")/lib/oracle.sh"

oracle up 1 >/dev/null &
# None of this may reach a container.
echo 'umask 077; exec env --ignore-signal=HUP,TSTP --block-signal=USR1 "$@"' >"$work/wrap"
DAEMON_WRAP="sh $work/wrap" cluster up 1 >/dev/null
wait $!

mkdir -m 755 "$work/probe"
clang -static -x c -o "$work/probe/syscalls" - <<'END'
#define _GNU_SOURCE
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#define TRY(name, call) printf("syscall %s %s\n", name, (call) < 0 && errno == EPERM ? "denied" : "allowed")
int main(void) {
    TRY("socket-inet", socket(AF_INET, SOCK_STREAM, 0));
    TRY("socket-netlink", socket(AF_NETLINK, SOCK_RAW, 0));
    TRY("socket-alg", socket(AF_ALG, SOCK_SEQPACKET, 0));
    TRY("socket-vsock", socket(AF_VSOCK, SOCK_STREAM, 0));
    TRY("io_uring_setup", syscall(SYS_io_uring_setup, 0, NULL));
    TRY("keyctl", syscall(SYS_keyctl, -1));
    TRY("name_to_handle_at", syscall(SYS_name_to_handle_at, -1, "", NULL, NULL, -1));
    TRY("process_vm_readv", syscall(SYS_process_vm_readv, getpid(), NULL, 0, NULL, 0, 0));
    TRY("unshare", unshare(CLONE_NEWUSER));
}
END
cat >"$work/probe/state" <<'END'
grep -E '^(SigBlk|SigIgn|Cap|Umask|NoNewPrivs|Seccomp:|Uid|Gid|Groups)' /proc/self/status
cat /proc/self/limits
# Docker's score is 0. A swarmd that cannot lower its own starts containers above that.
sed -E 's/^[0-9]{1,3}$/no protection from the OOM killer/' /proc/self/oom_score_adj
sed -E 's/^([^ ]+ ){4}([^ ]+ [^ ]+).* - ([^ ]+).*/mount \2 \3/' /proc/self/mountinfo | sort
stat -c '%N %a %u:%g' /.dockerenv /etc /etc/mtab /etc/hosts /etc/hostname /etc/resolv.conf /dev/* 2>/dev/null || true
END
chmod 644 "$work/probe/state"

# Current Docker reads ALL as the capabilities that the daemon has. 20.10 fails if the machine lacks one, so drop those.
lacking=()
bounding=$((16#$(awk '/^CapBnd/ { print $2 }' /proc/self/status)))
while read -r name bit; do
  ((bounding >> bit & 1)) || lacking+=("--cap-drop=$name")
done < <(awk '$1 == "#define" && $2 ~ /^CAP_/ && $3 ~ /^[0-9]+$/ { print $2, $3 }' /usr/include/linux/capability.h)
# Each list names a default capability and one that is not granted by default.
adds=("" "--cap-add=all ${lacking[*]}" "--cap-add=chown --cap-add=CAP_NET_ADMIN")
drops=("" "--cap-drop=ALL" "--cap-drop=Cap_Chown --cap-drop=net_admin")

# The functions below use this engine: `cluster` or `oracle`.
engine=cluster
client() { "$engine" docker 1 "$@"; }
probe=--mount=type=bind,src=$work/probe,dst=/probe,readonly
# run TITLE ARGS...: a standalone container's output, with the title before each line.
run() { local title=$1; shift; client run --rm --network none "$probe" "$@" | sed "s/^/$title: /"; }
service() {
  client service create -d -q --no-resolve-image --stop-signal KILL "$probe" --name "$@" \
    busybox:latest sh -c 'sh /probe/state >/tmp/part; mv /tmp/part /tmp/state; exec sleep 600' >/dev/null
}
find_task() { task=$(client ps -q -f "name=^$1\\.") && [ -n "$task" ] && client exec "$task" test -e /tmp/state; }
# show_task SERVICE: what the task's main process saw. Sets $task.
show_task() {
  eventually 60 "the task of $1 under $engine" find_task "$1"
  client exec "$task" cat /tmp/state | sed "s/^/task $1: /"
}

observe() {
  local add drop flags name task names=()
  service root
  service user --user 1000 --group 7 --ulimit nofile=100:200 --read-only --mount type=tmpfs,dst=/tmp
  for add in 0 1 2; do
    for drop in 0 1 2; do
      read -ra flags <<<"${adds[add]} ${drops[drop]}"
      # For a service, the client reduces adding and dropping ALL to adding ALL, which 20.10 may be unable to run.
      if [ "$add$drop" != 11 ]; then service "add$add-drop$drop" "${flags[@]}"; names+=("add$add-drop$drop"); fi
      run "run add$add-drop$drop" "${flags[@]}" busybox:latest grep ^Cap /proc/self/status
    done
  done
  run "run" busybox:latest sh /probe/state
  run "run as user" --user 1000 --cap-add net_admin --security-opt no-new-privileges busybox:latest sh /probe/state
  run "run with mounts" -v /a/b/../c/ --tmpfs /a//:exec,size=1m --mount dst=/etc,volume-nocopy \
    --tmpfs /dev/shm busybox:latest sh /probe/state
  run "seccomp" busybox:latest /probe/syscalls
  run "seccomp with SYS_ADMIN" --cap-add sys_admin busybox:latest /probe/syscalls
  for name in "${names[@]}"; do show_task "$name" | grep ': Cap'; done
  for name in root user; do
    show_task "$name"
    client exec "$task" sh /probe/state | sed "s/^/exec in $name: /"
    client exec --user 5:6 "$task" sh /probe/state | sed "s/^/exec as user in $name: /"
  done
}

engine=oracle observe >"$work/docker" &
observe >"$work/swarmd"
wait $!

# Turns what Docker 20.10 shows into what current Docker shows.
expected() {
  # Its seccomp filter differs, and ALL also includes PERFMON, BPF and CHECKPOINT_RESTORE (bits 38 to 40).
  local high_bits; high_bits=$(printf %08x $((bounding >> 32)))
  # Docker passes on a signal that posix_spawn left ignored in its parent (32, glibc's own), as `swift test` does.
  sed -E -e '/SigIgn/s/0000000080000000/0000000000000000/' \
    -e '/syscall (socket-vsock|socket-alg|io_uring_setup) /s/allowed/denied/' \
    -e '/syscall (process_vm_readv|name_to_handle_at) /s/denied/allowed/' \
    -e "/ add1-drop.: Cap(Prm|Eff|Bnd)/s/[0-9a-f]{8}([0-9a-f]{8})$/$high_bits\1/"
}
# Current Docker also masks these paths, where the kernel has them.
masked=' mount (/proc/interrupts|/sys/devices/virtual/powercap|/sys/devices/system/cpu/cpu[0-9]+/thermal_throttle) '
finds '^run: mount /proc/interrupts ' "$work/swarmd" || fail "/proc/interrupts is not masked"
is "lines about blocked signals" "0000000000000000" "$(awk '/SigBlk/ { print $NF }' "$work/swarmd" | sort -u)"
# runc 1.1 sets an exec's limits while its own Go runtime raises the soft one to the hard one. Either may come last.
without_soft_limit() { sed -E '/^exec .*: Max open files/s/files +[0-9]+ +/files /'; }
diff <(expected <"$work/docker" | without_soft_limit) <(grep -Ev "$masked" "$work/swarmd" | without_soft_limit) ||
  fail "a process sees something else under swarmd (>) than under Docker (<)"
