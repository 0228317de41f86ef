// What the Glibc module lacks of semaphores.
#ifndef CLINUX_SEMAPHORE_H
#define CLINUX_SEMAPHORE_H
#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>
/// sem_wait(3) for so long at the most, by a clock that nobody sets; false when the time has passed.
bool clinux_semaphore_wait(sem_t *semaphore, int64_t nanoseconds);
#endif
