import Glibc

/// The file descriptors that clients must leave to the daemon's own work, over all listeners together.
package enum DescriptorReserve: Sendable {
    /// A quarter of the limit.
    case ordinary
    /// At most 64. It applies to other nodes and to each listener's first clients, so that a crowd at one listener
    /// locks out neither the swarm nor the operator.
    case minimal

    package static let firstClients: Int = 16

    /// The reserve for a listener that has this many clients.
    init(clients: Int) { self = clients < Self.firstClients ? .minimal : .ordinary }

    /// The process's limit, which may be changed while it runs.
    package static var limit: Int {
        var limit: rlimit = rlimit()
        guard unsafe getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return .max }
        return Int(clamping: limit.rlim_cur)
    }

    /// Whether the next descriptor would lie outside the reserve.
    ///
    /// The reserve is the highest numbers. The kernel always hands out the lowest free one, so nothing is counted.
    package var hasRoom: Bool {
        let next: Int32 = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0)
        guard next >= 0 else { return errno == EBADF }
        close(next)
        let limit: Int = Self.limit
        return Int(next) < limit - (self == .ordinary ? limit / 4 : min(64, limit / 8))
    }
}
