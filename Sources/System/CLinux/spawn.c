#define _GNU_SOURCE
#include "clinux_spawn.h"
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

int clinux_spawn(
    const char *program, char *const arguments[], char *const environment[], const int streams[3],
    struct clinux_spawn_options options, pid_t *process) {
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    int status = posix_spawn_file_actions_init(&actions);
    if (status != 0) return status;
    status = posix_spawnattr_init(&attributes);
    if (status != 0) {
        posix_spawn_file_actions_destroy(&actions);
        return status;
    }
    for (int target = 0; target < 3 && status == 0; target++)
        if (streams[target] >= 0) status = posix_spawn_file_actions_adddup2(&actions, streams[target], target);
    // Sockets of the HTTP server are not close-on-exec: a child that kept them would keep clients waiting.
    if (status == 0 && !options.inherits) status = posix_spawn_file_actions_addclosefrom_np(&actions, 3);
    // The calling thread blocks most signals, and every container would inherit that. sigfillset(3) is not enough for
    // the dispositions: it leaves out the C library's own two signals, which posix_spawn(3) would then set to ignored.
    sigset_t blocked, defaults;
    sigemptyset(&blocked);
    if (options.blocks_interrupts) {
        sigaddset(&blocked, SIGINT);
        sigaddset(&blocked, SIGQUIT);
    }
    memset(&defaults, options.inherits ? 0 : 0xff, sizeof defaults);
    sigaddset(&defaults, SIGPIPE);
    short flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | (options.own_session ? POSIX_SPAWN_SETSID : 0);
    if (status == 0) status = posix_spawnattr_setsigmask(&attributes, &blocked);
    if (status == 0) status = posix_spawnattr_setsigdefault(&attributes, &defaults);
    if (status == 0) status = posix_spawnattr_setflags(&attributes, flags);
    if (status == 0)
        status = posix_spawnp(process, program, &actions, &attributes, arguments, environment ? environment : environ);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    return status;
}

int clinux_pipe(int ends[2]) { return pipe2(ends, O_CLOEXEC); }

int clinux_unix_socket_accepts(const char *path) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof address.sun_path) return 0;
    strcpy(address.sun_path, path);
    int descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return 0;
    int accepted = connect(descriptor, (struct sockaddr *)&address, sizeof address) == 0;
    close(descriptor);
    return accepted;
}
