#define _GNU_SOURCE
#include "clinux_spawn.h"
#include <dirent.h>
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

struct clinux_child_tracer {
    pid_t parent;
    pthread_t thread;
    sem_t attached;
    int threads_attached;
    int failure;
    atomic_bool stopping;
};

// Attaches to the threads that are not traced yet, without stopping them. Returns how many those were.
static int attach_threads(struct clinux_child_tracer *tracer) {
    char path[32];
    snprintf(path, sizeof path, "/proc/%d/task", tracer->parent);
    DIR *threads = opendir(path);
    if (!threads) {
        tracer->failure = errno;
        return 0;
    }
    const long options = PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK | PTRACE_O_TRACEEXEC;
    int count = 0;
    for (struct dirent *entry; (entry = readdir(threads));) {
        pid_t thread = atoi(entry->d_name);
        if (thread <= 0) continue;
        if (ptrace(PTRACE_SEIZE, thread, NULL, (void *)options) == 0) count++;
        else tracer->failure = errno;
    }
    closedir(threads);
    return count;
}

static void resume(pid_t tracee, int status) {
    int event = status >> 16;
    if (event == PTRACE_EVENT_EXEC) {
        uint64_t empty = 0;
        ptrace(PTRACE_SETSIGMASK, tracee, (void *)sizeof empty, &empty);
        ptrace(PTRACE_DETACH, tracee, NULL, NULL);
    } else if (event == PTRACE_EVENT_STOP && WSTOPSIG(status) != SIGTRAP) {
        // SIGSTOP keeps its effect.
        ptrace(PTRACE_LISTEN, tracee, NULL, NULL);
    } else {
        ptrace(PTRACE_CONT, tracee, NULL, (void *)(long)(event == 0 ? WSTOPSIG(status) : 0));
    }
}

// The kernel detaches and resumes every tracee when this thread ends, and also if the whole process is killed.
static void *trace(void *argument) {
    struct clinux_child_tracer *tracer = argument;
    // A thread that is not traced yet may create another one, so repeat until a pass finds none.
    for (int count; (count = attach_threads(tracer)) > 0;) tracer->threads_attached += count;
    sem_post(&tracer->attached);
    while (!atomic_load(&tracer->stopping)) {
        int status;
        pid_t tracee = waitpid(-1, &status, __WALL | __WNOTHREAD | WNOHANG);
        if (tracee < 0 && errno == ECHILD) break;
        if (tracee <= 0) usleep(500);
        else if (WIFSTOPPED(status)) resume(tracee, status);
    }
    return NULL;
}

struct clinux_child_tracer *clinux_unblock_children_begin(pid_t parent) {
    struct clinux_child_tracer *tracer = calloc(1, sizeof *tracer);
    if (!tracer) return NULL;
    tracer->parent = parent;
    sem_init(&tracer->attached, 0, 0);
    int failure = pthread_create(&tracer->thread, NULL, trace, tracer);
    if (failure != 0) {
        free(tracer);
        errno = failure;
        return NULL;
    }
    while (sem_wait(&tracer->attached) != 0 && errno == EINTR) {}
    if (tracer->threads_attached > 0) return tracer;
    failure = tracer->failure;
    clinux_unblock_children_end(tracer);
    errno = failure;
    return NULL;
}

void clinux_unblock_children_end(struct clinux_child_tracer *tracer) {
    atomic_store(&tracer->stopping, 1);
    pthread_join(tracer->thread, NULL);
    sem_destroy(&tracer->attached);
    free(tracer);
}
