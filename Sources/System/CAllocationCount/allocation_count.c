#include "allocation_count.h"

#include <errno.h>
#include <stddef.h>

void *__libc_malloc(size_t size);
void *__libc_calloc(size_t items, size_t size);
void *__libc_realloc(void *block, size_t size);
void *__libc_memalign(size_t alignment, size_t size);
void __libc_free(void *block);

static _Thread_local long count, balance;

// A program's own definition takes the place of glibc's, also for the libraries that it loads.
void *malloc(size_t size) {
    count += 1;
    balance += 1;
    return __libc_malloc(size);
}

void *calloc(size_t items, size_t size) {
    balance += 1;
    return __libc_calloc(items, size);
}

void *realloc(void *block, size_t size) {
    if (!block) balance += 1;
    return __libc_realloc(block, size);
}

int posix_memalign(void **block, size_t alignment, size_t size) {
    balance += 1;
    *block = __libc_memalign(alignment, size);
    return *block ? 0 : ENOMEM;
}

void free(void *block) {
    if (block) balance -= 1;
    __libc_free(block);
}

long allocation_count(void) { return count; }
long allocation_balance(void) { return balance; }
