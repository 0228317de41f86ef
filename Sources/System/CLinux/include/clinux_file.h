// Opening files of a container without ever leaving its file system.
#ifndef CLINUX_FILE_H
#define CLINUX_FILE_H
#include <stdbool.h>
/// Opens the regular file `path` for reading as if `root` were the root directory: symbolic links and `..` cannot lead
/// out of it. Returns a descriptor, or -1 with errno.
int clinux_open_in_root(const char *root, const char *path);
/// Opens what `path` leads to when `root` is the root of every path and link on the way. `flags` are open(2)'s, O_CLOEXEC
/// is added; `mode` is for what it creates. Returns a descriptor, or -1 with errno.
int clinux_open_beneath(const char *root, const char *path, int flags, unsigned mode);
/// Whether a directory of an overlay's layer hides what the layers below it have there: 1 or 0.
int clinux_is_opaque(const char *path);
/// Whether something is mounted on `name` in `directory`: 1 or 0. It does not access the mounted file system, so an
/// unreachable NFS server cannot block it.
int clinux_is_mount_point(const char *directory, const char *name);
/// Copies the extended attributes of one open file to another, except those of overlayfs and SELinux and those that
/// the target's file system does not support. Returns 0, or -1 with errno.
int clinux_copy_extended_attributes(int source, int target);
/// Reads the capabilities of an open file. Returns their length, or -1 if it has none.
long clinux_file_capabilities(int file, void *buffer, long size);
/// syncfs(2).
int clinux_sync_file_system(int descriptor);
/// Starts to write a file's dirty pages, and does not wait for them (sync_file_range(2)).
int clinux_start_writeback(int file);
/// Moves up to `count` bytes from a pipe to `offset` in a file without waiting (splice(2)). Returns as read(2) does.
long clinux_splice_to_file(int pipe, int file, long offset, long count);
/// Frees a range of a file and keeps its size. Returns 0, or -1 with errno.
int clinux_punch_hole(int file, long offset, long count);
/// Returns the descriptor of a fanotify(7) group that never blocks and loses no event. These calls fail as open(2) does.
int clinux_write_watch_open(void);
/// Begins or ends the watch of the mount through which `file` was opened. `file` may have O_PATH.
int clinux_write_watch_mark(int group, int file, bool is_watched);
/// Returns a descriptor of the next event's file, which the caller closes. Without `is_modified`, the file was only
/// closed after it had been open for writing.
int clinux_write_watch_next(int group, bool *is_modified);
#endif
