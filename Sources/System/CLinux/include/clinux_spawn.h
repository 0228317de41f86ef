// Starting a program from a threaded process, with what Glibc's Swift module hides.
#ifndef CLINUX_SPAWN_H
#define CLINUX_SPAWN_H
#include <sys/types.h>
/// Starts `program` in a session of its own: stdin from /dev/null, stdout and stderr appended to `log_file`, every
/// other descriptor closed, no signal blocked or ignored. Returns 0 and sets `process`, or an errno value.
int clinux_spawn_detached(
    const char *program, char *const arguments[], char *const environment[], const char *log_file, pid_t *process);
/// Starts `program` with `input` on its standard input and a pipe as its standard output. It shares standard error and
/// the terminal with the caller, and inherits no other descriptor and no blocked or ignored signal.
/// Returns the reading end of the pipe, or minus an errno value: E2BIG if `input` does not fit into a pipe.
int clinux_spawn_filter(
    const char *program, char *const arguments[], char *const environment[], const void *input, size_t count,
    pid_t *process);
struct clinux_child_tracer;
/// Until `clinux_unblock_children_end`, every program that `parent` starts begins with no signal blocked. Uses
/// ptrace(2). Returns NULL with errno if `parent` cannot be traced.
struct clinux_child_tracer *clinux_unblock_children_begin(pid_t parent);
void clinux_unblock_children_end(struct clinux_child_tracer *tracer);
/// Whether somebody accepts connections on the unix socket at `path`: 1 or 0.
int clinux_unix_socket_accepts(const char *path);
#endif
