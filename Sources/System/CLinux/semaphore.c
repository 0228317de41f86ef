#define _GNU_SOURCE
#include "clinux_semaphore.h"
#include <errno.h>
#include <time.h>

bool clinux_semaphore_wait(sem_t *semaphore, int64_t nanoseconds) {
    const int64_t second = 1000000000;
    struct timespec deadline;
    clock_gettime(CLOCK_MONOTONIC, &deadline);
    nanoseconds += deadline.tv_nsec;
    deadline.tv_sec += nanoseconds / second;
    deadline.tv_nsec = nanoseconds % second;
    while (sem_clockwait(semaphore, CLOCK_MONOTONIC, &deadline) != 0) {
        if (errno != EINTR) return false;
    }
    return true;
}
