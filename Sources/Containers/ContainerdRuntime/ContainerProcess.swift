import CLinux
import Glibc

/// A container's first process, as this machine numbers it.
struct ContainerProcess: Sendable {
    var pid: Int
    var containerID: String

    /// False for a zombie, and for a number that has passed to a process outside the container.
    var isAlive: Bool { isInContainer && ![nil, "Z", "X"].contains(ProcessTable.state(in: "/proc/\(pid)")) }

    /// An init system moves itself to a cgroup below the container's.
    private var isInContainer: Bool { TextFile.read("/proc/\(pid)/cgroup")?.contains("/" + containerID) == true }

    /// Signals it without containerd, which starts a runc for each signal: a fifth of a second on a busy machine.
    ///
    /// - Returns: false when nothing was sent, since the number is not, or no longer, of a process of this container.
    func signal(_ number: Int32) -> Bool {
        // Held before it is looked at, so that the number cannot pass to another in between (pidfd_send_signal(2)).
        let descriptor = clinux_pidfd_open(Int32(clamping: pid))
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        return isInContainer && clinux_pidfd_send_signal(descriptor, number) == 0
    }
}
