#define _GNU_SOURCE
#include "clinux_spawn.h"
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <unistd.h>

// The input is written before the program starts, so the caller can neither block on it nor get SIGPIPE.
static int filled_pipe(const void *input, size_t count) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return -errno;
    int written = fcntl(ends[1], F_SETFL, O_NONBLOCK) == 0 && write(ends[1], input, count) == (ssize_t)count;
    close(ends[1]);
    if (written) return ends[0];
    close(ends[0]);
    return -E2BIG;
}

static int spawn(
    const char *program, char *const arguments[], char *const environment[], int input, int output, pid_t *process) {
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    int status = posix_spawn_file_actions_init(&actions);
    if (status != 0) return status;
    status = posix_spawnattr_init(&attributes);
    if (status == 0) {
        sigset_t none, all;
        sigemptyset(&none);
        memset(&all, 0xff, sizeof all);
        status = posix_spawn_file_actions_adddup2(&actions, input, 0);
        if (status == 0) status = posix_spawn_file_actions_adddup2(&actions, output, 1);
        if (status == 0) status = posix_spawn_file_actions_addclosefrom_np(&actions, 3);
        if (status == 0) status = posix_spawnattr_setsigmask(&attributes, &none);
        if (status == 0) status = posix_spawnattr_setsigdefault(&attributes, &all);
        if (status == 0) status = posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
        if (status == 0) status = posix_spawn(process, program, &actions, &attributes, arguments, environment);
        posix_spawnattr_destroy(&attributes);
    }
    posix_spawn_file_actions_destroy(&actions);
    return status;
}

int clinux_spawn_filter(
    const char *program, char *const arguments[], char *const environment[], const void *input, size_t count,
    pid_t *process) {
    int request = filled_pipe(input, count);
    if (request < 0) return request;
    int ends[2];
    int status = pipe2(ends, O_CLOEXEC) == 0 ? 0 : errno;
    if (status == 0) {
        status = spawn(program, arguments, environment, request, ends[1], process);
        close(ends[1]);
        if (status != 0) close(ends[0]);
    }
    close(request);
    return status == 0 ? ends[0] : -status;
}
