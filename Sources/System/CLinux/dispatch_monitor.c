// Keeps libdispatch from ending the process when no file descriptor is left.
//
// Once a second, its pool monitor (src/event/workqueue.c) opens /proc/TID/stat of each worker thread, and traps if
// open() returns -1. It tolerates a failed read(). The monitor cannot be switched off, so this file replaces open() for
// the whole program, and answers only that call differently: with a descriptor that cannot exist.
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <string.h>

static int is_monitor_call(const char *path, int flags) {
    if (flags != (O_RDONLY | O_NONBLOCK) || strncmp(path, "/proc/", 6) != 0) return 0;
    return strcmp(path + 6 + strspn(path + 6, "0123456789"), "/stat") == 0;
}

__attribute__((visibility("default"))) int open(const char *path, int flags, ...) {
    mode_t mode = 0;
    if ((flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE) {
        va_list arguments;
        va_start(arguments, flags);
        mode = va_arg(arguments, mode_t);
        va_end(arguments);
    }
    int descriptor = openat(AT_FDCWD, path, flags, mode);
    if (descriptor < 0 && (errno == EMFILE || errno == ENFILE) && is_monitor_call(path, flags)) return INT_MAX;
    return descriptor;
}
