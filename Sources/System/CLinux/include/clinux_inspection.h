// Calls that `swarmctl doctor` needs and Glibc's Swift module does not expose.
#ifndef CLINUX_INSPECTION_H
#define CLINUX_INSPECTION_H
#include <sys/types.h>
/// Starts a program whose standard output is a pipe, and which inherits no other descriptor.
/// Returns the reading end of the pipe, or -1.
int clinux_spawn_piped(const char *program, char *const arguments[], pid_t *process);
/// 1 if a time service keeps the system clock synchronized, 0 if not.
int clinux_clock_is_synchronized(void);
#endif
