import CLinux
import Glibc
import HostSystem
import SwarmCore

/// The process `swarm-fence`, which kills one container when its lease ends. It needs no other process for that.
///
/// Its standard input is the lease's file, which it keeps locked, and its standard output the container's pidfd. The
/// file has the lease's end on `CLOCK_BOOTTIME` in 8 bytes. The guard adds a ninth before it kills.
package enum LeaseGuard {
    /// It does not contain "swarmd", so that `pkill swarmd` spares the guards.
    static let processName: String = "swarm-fence"
    /// A timeout stands still while the machine is suspended, so the clock is read this often.
    private static let checkMilliseconds: Int64 = 250

    /// Runs the guard and exits if the program was started under its name. Returns otherwise.
    package static func runIfInvoked(as program: String) {
        guard program == processName else { return }
        for number in [SIGTERM, SIGINT, SIGHUP] { _ = signal(number, SIG_IGN) }
        SystemFile.write(processName, to: "/proc/self/comm")
        OOMScore.protectThisProcess()
        _ = nice(-20)
        watch(lease: STDIN_FILENO, process: STDOUT_FILENO)
        _exit(0)
    }

    /// Returns when the process has exited or has been killed.
    static func watch(lease: Int32, process: Int32) {
        // The second reading rules out a first one that overlapped a write.
        while max(remaining(lease), remaining(lease)) > 0 {
            var exit = pollfd(fd: process, events: Int16(POLLIN), revents: 0)
            let wait: Int64 = min(max(remaining(lease) / 1_000_000, 1), checkMilliseconds)
            if unsafe poll(&exit, 1, Int32(wait)) > 0 { return }
        }
        _ = ftruncate(lease, 9)
        clinux_pidfd_send_signal(process, SIGKILL)
    }

    static func hasKilled(leaseAt path: String) -> Bool {
        guard let file = SharedDescriptor(unsafe open(path, O_RDONLY | O_CLOEXEC)) else { return false }
        return lseek(file.number, 0, SEEK_END) > 8
    }

    /// A lease that cannot be read has ended.
    private static func remaining(_ lease: Int32) -> Int64 {
        var end: Int64 = 0
        _ = unsafe pread(lease, &end, 8, 0)
        return max(end, 0) - Posix.nanoseconds(on: CLOCK_BOOTTIME)
    }
}
