// Linux calls that Glibc's Swift module hides because it is built without _GNU_SOURCE.
#ifndef CLINUX_H
#define CLINUX_H
int clinux_setns(int descriptor, int type);
// Gives the calling thread a new, empty network namespace.
int clinux_unshare_network(void);
// Gives the calling thread a descriptor table of its own that holds only the standard streams. Returns 0, or -1 with
// errno. Record locks belong to the table that took them, so other threads keep theirs.
int clinux_unshare_descriptors(void);
// Makes the calling thread's network namespace live on as a file at `path`, which must exist.
int clinux_pin_network_namespace(const char *path);
// Unmounts at once and lets users of the mount finish.
int clinux_unmount(const char *path);
// 1 when `path` is a pinned namespace, 0 when it is not, -1 with errno.
int clinux_is_namespace(const char *path);
// Whether this kernel runs programs of the x32 ABI: 1 or 0; 1 also when a filter of system calls forbids to ask.
int clinux_runs_x32(void);
// A descriptor that names this process for good, whoever gets its number later; -1 with errno.
int clinux_pidfd_open(int pid);
int clinux_pidfd_send_signal(int descriptor, int signal);
#endif
