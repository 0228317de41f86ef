import CLinux
import Glibc
import HostSystem
import LoadBalancer
import Overlay
import SwarmCore
import Synchronization

/// Relays IPv6 clients of published ports to an uplink's IPv4 address, where the kernel cannot translate them.
///
/// It serves the ports' reserved sockets from one thread in the host's namespace. That thread runs no Swift jobs.
final class PortRelay: Sendable {
    /// Also how long the thread outlives the relay.
    private static let waitMilliseconds: Int32 = 1000

    private final class Shared: Sendable {
        /// Nil ends the thread.
        let sessions: Mutex<RelaySessions?>

        init(_ sessions: RelaySessions) { self.sessions = Mutex(sessions) }
    }

    private let shared: Shared

    /// `namespace` is a pinned namespace; nil is the daemon's own.
    init(namespace: String?) throws(SwarmError) {
        let epoll: Int32 = clinux_epoll_create()
        guard epoll >= 0 else { throw systemError("start the IPv6 relay") }
        let shared: Shared = Shared(RelaySessions(epoll: epoll))
        guard PosixThread.detach({ Self.serve(shared, epoll: epoll, in: namespace) }) else {
            close(epoll)
            throw SwarmError(.resourceExhausted, "cannot start a thread for the IPv6 relay")
        }
        self.shared = shared
    }

    deinit {
        shared.sessions.withLock { sessions in
            sessions?.closeAll()
            sessions = nil
        }
    }

    func open(_ key: PublishedPort.Key, on socket: PortReservation, to target: HostRuleset.Target) throws(SwarmError) {
        try shared.sessions.withLock { sessions throws(SwarmError) in try sessions?.open(key, on: socket, to: target) }
    }

    /// Open TCP connections continue.
    func remove(_ key: PublishedPort.Key) { shared.sessions.withLock { $0?.remove(key) } }

    private static func serve(_ shared: Shared, epoll: Int32, in namespace: String?) {
        if let namespace, (try? enterNetworkNamespace(namespace)) == nil { return }
        defer { close(epoll) }
        var ready: [Int32] = [Int32](repeating: 0, count: 64)
        var isRunning: Bool = true
        while isRunning {
            let count: Int32 = unsafe clinux_relay_wait(epoll, &ready, 64, waitMilliseconds)
            isRunning = shared.sessions.withLock { sessions in
                sessions?.handle(ready.prefix(Int(max(count, 0))), at: .now)
                return sessions != nil
            }
        }
    }
}
