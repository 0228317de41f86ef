import Glibc

/// The calling thread's CPU time. These tests get only what the scenarios leave, so the wall clock says nothing.
func threadTime() -> Duration {
    var time = timespec()
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
    return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
}
