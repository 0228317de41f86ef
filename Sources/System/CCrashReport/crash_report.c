#define _GNU_SOURCE
#include "crash_report.h"
#include "private.h"
#include <execinfo.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

// A full pipe, or a lock that the crashed code holds, must not keep the daemon from its restart.
enum { seconds_max = 5, frames_max = 32 };

// Swift stops a process with SIGILL on x86-64, and with SIGTRAP on arm64.
static const char failed_check[] = "a failed check, such as an overflow";
static const struct {
    int number;
    const char *name, *meaning;
} signals[] = {
    {SIGILL, "SIGILL", failed_check},          {SIGTRAP, "SIGTRAP", failed_check},
    {SIGABRT, "SIGABRT", "an abort"},          {SIGFPE, "SIGFPE", "an invalid division"},
    {SIGBUS, "SIGBUS", "unreadable memory"},   {SIGSEGV, "SIGSEGV", "an invalid address or a stack overflow"},
};
enum { signal_count = sizeof signals / sizeof *signals };

static struct sigaction former[signal_count];
static char build[128];
// The journal takes a line's priority from its beginning.
static const char *priority = "";

static void write_line(const char *text) {
    char line[640];
    int length = snprintf(line, sizeof line, "%s%.600s\n", priority, text);
    (void)!write(STDERR_FILENO, line, length);
}

__attribute__((noinline)) static void write_stack(void) {
    // The first frames are this function, the handler, and the kernel's return from it.
    enum { own_frames = 3 };
    void *frames[own_frames + frames_max];
    int count = backtrace(frames, own_frames + frames_max);
    for (int index = own_frames; index < count; index++) {
        char text[512];
        int length = snprintf(text, sizeof text, "  crash frame %d: ", index - own_frames);
        // A caller's address lies behind its call, which may be the last instruction of its function.
        crash_report_describe((uintptr_t)frames[index] - (index > own_frames), text + length, sizeof text - length);
        write_line(text);
    }
}

static void report(int number, siginfo_t *info, void *context) {
    static atomic_flag is_reporting = ATOMIC_FLAG_INIT;
    // The first thread to crash ends the process.
    while (atomic_flag_test_and_set(&is_reporting)) pause();
    signal(SIGALRM, SIG_DFL);
    sigset_t timer;
    sigemptyset(&timer);
    sigaddset(&timer, SIGALRM);
    pthread_sigmask(SIG_UNBLOCK, &timer, NULL);
    alarm(seconds_max);

    int kind = 0;
    while (signals[kind].number != number) kind++;
    int is_sent = info->si_code <= 0;
    char text[256];
    snprintf(text, sizeof text, "fatal: crashed with %s (%s): %s", signals[kind].name,
             is_sent && info->si_pid != getpid() ? "sent by another process" : signals[kind].meaning, build);
    write_line(text);
    write_stack();

    alarm(0);
    for (int index = 0; index < signal_count; index++) sigaction(signals[index].number, &former[index], NULL);
    // A fault happens again on return, so the exit status and the core dump are what they would have been.
    if (is_sent || number == SIGTRAP) raise(number);
}

void crash_report_install(const char *title) {
    snprintf(build, sizeof build, "%s", title);
    const char *journal = getenv("JOURNAL_STREAM");
    unsigned long device, inode;
    struct stat output;
    if (journal && sscanf(journal, "%lu:%lu", &device, &inode) == 2 && fstat(STDERR_FILENO, &output) == 0 &&
        output.st_dev == device && output.st_ino == inode) {
        priority = "<2>";
    }
    // The first call loads the unwinder, which a handler cannot do safely.
    void *frame;
    backtrace(&frame, 1);
    crash_report_add_stack();
    struct sigaction action = {.sa_sigaction = report, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    // A fault in the handler then ends the process at once.
    for (int index = 0; index < signal_count; index++) sigaddset(&action.sa_mask, signals[index].number);
    for (int index = 0; index < signal_count; index++) sigaction(signals[index].number, &action, &former[index]);
}
