#define _GNU_SOURCE
#include "clinux.h"
#include <dirent.h>
#include <sched.h>
#include <stdlib.h>
#include <unistd.h>

int clinux_unshare_descriptors(void) {
    if (close_range(3, ~0u, CLOSE_RANGE_UNSHARE) == 0) return 0;
    // A seccomp filter may not know close_range.
    if (unshare(CLONE_FILES) != 0) return -1;
    DIR *directory = opendir("/proc/thread-self/fd");
    if (!directory) return -1;
    for (struct dirent *entry; (entry = readdir(directory));) {
        int descriptor = atoi(entry->d_name);
        if (descriptor > 2 && descriptor != dirfd(directory)) close(descriptor);
    }
    return closedir(directory);
}
