#define _GNU_SOURCE
#include "clinux_socket_mount.h"
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

// From linux/mount.h, which conflicts with sys/mount.h in some versions of glibc.
enum { open_tree_clone = 1, move_mount_from_empty_path = 4 };

struct replacement {
    int mount_namespace, tree, result, error;
    const char *target;
    bool is_read_only;
};

static int replace(const struct replacement *job) {
    struct stat wanted, found;
    char path[PATH_MAX];
    if (fstat(job->tree, &wanted) != 0 || unshare(CLONE_FS) != 0 || setns(job->mount_namespace, CLONE_NEWNS) != 0)
        return -1;
    if (realpath(job->target, path) == NULL) return errno == ENOENT ? 0 : -1;
    // Work from the parent directory, so that the container cannot redirect the path between two calls.
    char *name = strrchr(path, '/');
    *name++ = '\0';
    if (chdir(*path ? path : "/") != 0 || lstat(name, &found) != 0) return -1;
    if (!S_ISSOCK(found.st_mode) || (found.st_dev == wanted.st_dev && found.st_ino == wanted.st_ino)) return 0;
    // Nothing can be mounted on a deleted file.
    if (found.st_nlink == 0 && umount2(name, MNT_DETACH | UMOUNT_NOFOLLOW) != 0) return -1;
    if (syscall(SYS_move_mount, job->tree, "", AT_FDCWD, name, move_mount_from_empty_path) != 0) return -1;
    if (job->is_read_only && mount(NULL, name, NULL, MS_REMOUNT | MS_BIND | MS_RDONLY, NULL) != 0) return -1;
    return 1;
}

static void *run(void *argument) {
    struct replacement *job = argument;
    job->result = replace(job);
    job->error = errno;
    return NULL;
}

int clinux_replace_socket_mount(int mount_namespace, const char *source, const char *target, bool is_read_only) {
    struct replacement job = {mount_namespace, -1, -1, 0, target, is_read_only};
    job.tree = (int)syscall(SYS_open_tree, AT_FDCWD, source, open_tree_clone | O_CLOEXEC);
    if (job.tree < 0) return -1;
    pthread_t thread;
    int error = pthread_create(&thread, NULL, run, &job);
    if (error == 0) pthread_join(thread, NULL);
    close(job.tree);
    errno = error ? error : job.error;
    return job.result;
}
