#define _GNU_SOURCE
#include "clinux_file.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <linux/openat2.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

int clinux_open_beneath(const char *root, const char *path, int flags, unsigned mode) {
    int directory = open(root, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) return -1;
    struct open_how how = {.flags = (unsigned long long)flags | O_CLOEXEC, .mode = mode,
                           .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
    int descriptor = (int)syscall(SYS_openat2, directory, path, &how, sizeof how);
    int failure = errno;
    close(directory);
    errno = failure;
    return descriptor;
}

int clinux_open_in_root(const char *root, const char *path) {
    int directory = open(root, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) return -1;
    // A FIFO or device in the file's place must not make the open wait.
    struct open_how how = {.flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY,
                           .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
    int descriptor = (int)syscall(SYS_openat2, directory, path, &how, sizeof how);
    int failure = errno;
    close(directory);
    struct stat about;
    if (descriptor >= 0 && (fstat(descriptor, &about) != 0 || !S_ISREG(about.st_mode))) {
        close(descriptor);
        descriptor = -1;
        failure = EINVAL;
    }
    errno = failure;
    return descriptor;
}

int clinux_is_opaque(const char *path) {
    char value = 0;
    return lgetxattr(path, "trusted.overlay.opaque", &value, 1) == 1 && value == 'y';
}

int clinux_is_mount_point(const char *directory, const char *name) {
    int parent = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (parent < 0) return 0;
    struct open_how how = {.flags = O_PATH | O_NOFOLLOW | O_CLOEXEC, .resolve = RESOLVE_NO_XDEV};
    int descriptor = (int)syscall(SYS_openat2, parent, name, &how, sizeof how);
    int is_mounted = descriptor < 0 && errno == EXDEV;
    if (descriptor >= 0) close(descriptor);
    close(parent);
    return is_mounted;
}

int clinux_copy_extended_attributes(int source, int target) {
    ssize_t length = flistxattr(source, NULL, 0);
    if (length <= 0) return length == 0 || errno == EOPNOTSUPP ? 0 : -1;
    char *names = malloc(XATTR_LIST_MAX + XATTR_SIZE_MAX);
    if (!names) return -1;
    char *value = names + XATTR_LIST_MAX;
    length = flistxattr(source, names, XATTR_LIST_MAX);
    int failure = length < 0 ? errno : 0;
    for (char *name = names; !failure && name < names + length; name += strlen(name) + 1) {
        if (strstr(name, "trusted.overlay.") == name || strcmp(name, "security.selinux") == 0) continue;
        ssize_t size = fgetxattr(source, name, value, XATTR_SIZE_MAX);
        if ((size < 0 || fsetxattr(target, name, value, (size_t)size, 0) != 0) && errno != EOPNOTSUPP) failure = errno;
    }
    free(names);
    errno = failure;
    return failure ? -1 : 0;
}

long clinux_file_capabilities(int file, void *buffer, long size) {
    return fgetxattr(file, "security.capability", buffer, (size_t)size);
}

int clinux_sync_file_system(int descriptor) { return syncfs(descriptor); }

int clinux_start_writeback(int file) { return sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE); }

long clinux_splice_to_file(int pipe, int file, long offset, long count) {
    off64_t position = offset;
    return splice(pipe, NULL, file, &position, count, SPLICE_F_NONBLOCK);
}

int clinux_punch_hole(int file, long offset, long count) {
    return fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, count);
}
