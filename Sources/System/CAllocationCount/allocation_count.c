#include "allocation_count.h"

#include <stddef.h>

void *__libc_malloc(size_t size);

static _Thread_local long count;

// A program's own definition takes the place of glibc's, also for the libraries that it loads.
void *malloc(size_t size) {
    count += 1;
    return __libc_malloc(size);
}

long allocation_count(void) { return count; }
