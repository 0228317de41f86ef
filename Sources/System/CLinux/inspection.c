#define _GNU_SOURCE
#include "clinux_inspection.h"
#include <fcntl.h>
#include <spawn.h>
#include <sys/timex.h>
#include <unistd.h>

int clinux_spawn_piped(const char *program, char *const arguments[], pid_t *process) {
    static char *const environment[] = {"LC_ALL=C", NULL};
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return -1;
    posix_spawn_file_actions_t actions;
    int status = posix_spawn_file_actions_init(&actions);
    if (status == 0) {
        status = posix_spawn_file_actions_adddup2(&actions, ends[1], 1);
        if (status == 0) status = posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0);
        if (status == 0) status = posix_spawn_file_actions_addopen(&actions, 2, "/dev/null", O_WRONLY, 0);
        if (status == 0) status = posix_spawn_file_actions_addclosefrom_np(&actions, 3);
        if (status == 0) status = posix_spawn(process, program, &actions, NULL, arguments, environment);
        posix_spawn_file_actions_destroy(&actions);
    }
    close(ends[1]);
    if (status == 0) return ends[0];
    close(ends[0]);
    return -1;
}

// The test that timedatectl uses: some time services leave STA_UNSYNC set, but all bound the maximum error.
int clinux_clock_is_synchronized(void) {
    struct timex state = {0};
    return adjtimex(&state) >= 0 && state.maxerror < 16000000;
}
