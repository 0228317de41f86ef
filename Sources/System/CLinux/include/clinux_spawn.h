// Starting a program from a threaded process, with what Glibc's Swift module hides.
#ifndef CLINUX_SPAWN_H
#define CLINUX_SPAWN_H
#include <stdbool.h>
#include <sys/types.h>
/// The options of `Program` in HostSystem, which describes them.
struct clinux_spawn_options {
    bool own_session, inherits, blocks_interrupts;
};
/// Starts `program` with `streams` as its descriptors 0 to 2, where -1 keeps the caller's. A null `environment` is the
/// caller's too. Returns 0 and sets `process`, or an errno value.
int clinux_spawn(
    const char *program, char *const arguments[], char *const environment[], const int streams[3],
    struct clinux_spawn_options options, pid_t *process);
/// pipe(2) with both ends close-on-exec.
int clinux_pipe(int ends[2]);
/// Whether somebody accepts connections on the unix socket at `path`: 1 or 0.
int clinux_unix_socket_accepts(const char *path);
#endif
