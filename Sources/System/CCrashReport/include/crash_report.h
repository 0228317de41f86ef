#ifndef CRASH_REPORT_H
#define CRASH_REPORT_H
// From now on, a fatal signal writes the functions on its thread's stack to standard error, and then takes its course.
// Swift's own backtracer is a program of the toolchain, which a server does not have. `title` names this build.
void crash_report_install(const char *_Nonnull title);
#endif
