#ifndef CRASH_REPORT_PRIVATE_H
#define CRASH_REPORT_PRIVATE_H
#include <stddef.h>
#include <stdint.h>

// Writes the name of the function that holds `address`, and the address within its file, as addr2line takes it.
void crash_report_describe(uintptr_t address, char *text, size_t size);
// Gives the calling thread a stack for signal handlers, which it keeps until it ends.
void crash_report_add_stack(void);
#endif
