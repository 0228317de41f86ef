// Calls that `swarmctl doctor` needs and Glibc's Swift module does not expose.
#ifndef CLINUX_INSPECTION_H
#define CLINUX_INSPECTION_H
/// 1 if a time service keeps the system clock synchronized, 0 if not.
int clinux_clock_is_synchronized(void);
#endif
