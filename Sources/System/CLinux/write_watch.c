#define _GNU_SOURCE
#include "clinux_file.h"
#include <fcntl.h>
#include <stdio.h>
#include <sys/fanotify.h>
#include <unistd.h>

int clinux_write_watch_open(void) {
    unsigned flags = FAN_CLASS_NOTIF | FAN_CLOEXEC | FAN_NONBLOCK | FAN_UNLIMITED_QUEUE | FAN_UNLIMITED_MARKS;
    // The kernel opens each event's file, which may be a FIFO.
    return fanotify_init(flags, O_RDONLY | O_LARGEFILE | O_CLOEXEC | O_NONBLOCK);
}

int clinux_write_watch_mark(int group, int file, bool is_watched) {
    char path[32];
    snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    unsigned flags = FAN_MARK_MOUNT | (is_watched ? FAN_MARK_ADD : FAN_MARK_REMOVE);
    return fanotify_mark(group, flags, FAN_MODIFY | FAN_CLOSE_WRITE, AT_FDCWD, path);
}

int clinux_write_watch_next(int group, bool *is_modified) {
    struct fanotify_event_metadata event;
    if (read(group, &event, sizeof event) < 0) return -1;
    *is_modified = event.mask & FAN_MODIFY;
    return event.fd;
}
