// A thread that has overflowed its stack can run a handler only on another one.
#define _GNU_SOURCE
#include "private.h"
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>

// It takes no memory until a handler runs.
enum { stack_bytes = 256 << 10 };

static pthread_once_t once = PTHREAD_ONCE_INIT;
static pthread_key_t own_stack;
static int (*create_thread)(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *);

static void remove_stack(void *stack) {
    if (sigaltstack(&(stack_t){.ss_flags = SS_DISABLE}, NULL) == 0) munmap(stack, stack_bytes);
}

static void prepare(void) {
    pthread_key_create(&own_stack, remove_stack);
    create_thread = dlsym(RTLD_NEXT, "pthread_create");
}

void crash_report_add_stack(void) {
    pthread_once(&once, prepare);
    void *stack = mmap(NULL, stack_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    if (stack == MAP_FAILED) return;
    pthread_setspecific(own_stack, stack);
    sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = stack_bytes}, NULL);
}

struct start {
    void *(*function)(void *);
    void *argument;
};

static void *run_thread(void *given) {
    struct start start = *(struct start *)given;
    free(given);
    crash_report_add_stack();
    return start.function(start.argument);
}

// Takes the place of the C library's, since Dispatch and NIO start their threads without telling anyone.
int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*function)(void *), void *argument) {
    pthread_once(&once, prepare);
    struct start *start = malloc(sizeof *start);
    if (!start) return EAGAIN;
    *start = (struct start){function, argument};
    int failure = create_thread(thread, attributes, run_thread, start);
    if (failure) free(start);
    return failure;
}
