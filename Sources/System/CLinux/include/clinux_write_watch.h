// Learning of writes through single mounts, with fanotify(7). Each call returns -1 with errno if it fails.
#ifndef CLINUX_WRITE_WATCH_H
#define CLINUX_WRITE_WATCH_H
#include <stdbool.h>
/// Returns the descriptor of a group that never blocks and loses no event.
int clinux_write_watch_open(void);
/// Begins or ends the watch of the mount through which `file` was opened. `file` may have O_PATH.
int clinux_write_watch_mark(int group, int file, bool is_watched);
/// Returns a descriptor of the next event's file, which the caller closes. Without `is_modified`, the file was only
/// closed after it had been open for writing.
int clinux_write_watch_next(int group, bool *is_modified);
#endif
