#define _GNU_SOURCE
#include "clinux.h"
#include <errno.h>
#include <linux/magic.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

int clinux_setns(int descriptor, int type) { return setns(descriptor, type); }
int clinux_unshare_network(void) { return unshare(CLONE_NEWNET); }
int clinux_pin_network_namespace(const char *path) {
    return mount("/proc/thread-self/ns/net", path, 0, MS_BIND, 0);
}
int clinux_unmount(const char *path) { return umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW); }
int clinux_is_namespace(const char *path) {
    struct statfs about;
    if (statfs(path, &about) != 0) return -1;
    return about.f_type == NSFS_MAGIC;
}

int clinux_runs_x32(void) {
#if defined(__x86_64__) && defined(__X32_SYSCALL_BIT)
    // A filter may kill who asks.
    if (prctl(PR_GET_SECCOMP) != 0) return 1;
    return syscall(__X32_SYSCALL_BIT | __NR_getpid) >= 0 || errno != ENOSYS;
#else
    return 0;
#endif
}

int clinux_pidfd_open(int pid) { return (int)syscall(SYS_pidfd_open, pid, 0); }

int clinux_pidfd_send_signal(int descriptor, int signal) {
    return (int)syscall(SYS_pidfd_send_signal, descriptor, signal, (void *)0, 0);
}
