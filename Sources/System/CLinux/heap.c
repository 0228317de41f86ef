#define _GNU_SOURCE
#include "clinux_heap.h"
#include <limits.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

void clinux_limit_heap(void) { mallopt(M_ARENA_MAX, 1); }
void clinux_trim_heap(void) { malloc_trim(0); }

void clinux_widen_heap_caches(char *const *arguments) {
    static const char name[] = "GLIBC_TUNABLES", wanted[] = "glibc.malloc.tcache_count=256";
    // Where the C library takes the variable away, or the loader was called by hand, this would go on for ever, or wrong.
    if (getauxval(AT_SECURE) || !getauxval(AT_BASE)) return;
    const char *present = getenv(name);
    if (!present) {
        char path[PATH_MAX];
        ssize_t length = readlink("/proc/self/exe", path, sizeof path - 1);
        if (length <= 0) return;
        path[length] = 0;
        setenv(name, wanted, 1);
        execv(path, arguments);
    }
    // What is started from here is to choose for itself.
    if (!present || strcmp(present, wanted) == 0) unsetenv(name);
}
