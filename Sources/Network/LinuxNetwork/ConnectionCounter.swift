import CNetlink
import Glibc
import HostSystem
package import SwarmCore

/// Counts a task's inbound TCP connections through `sock_diag`.
///
/// It has a thread of its own, because the kernel walks the whole machine's socket table for each count.
package actor ConnectionCounter {
    /// Where a task's sockets are.
    package enum Owner: Sendable {
        /// All sockets of a network namespace. Connections within it, such as those of health checks, do not count.
        case namespace(path: String)
        /// The sockets on which these processes listen in the daemon's namespace.
        case processes([Int])
    }

    private nonisolated let thread: BlockingThread = BlockingThread()
    package nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    package init() {}

    /// With `countsRecentClients`, a client that has no busy connection counts as one if the task has just closed one.
    package func busyConnections(of owner: Owner, countsRecentClients: Bool = false) throws(SwarmError) -> Int {
        let found: [TCPSocket] = try connections(of: owner, includingClosed: countsRecentClients) {
            $0.isBusy || $0.hasJustClosed
        }
        let busy: [TCPSocket] = found.filter(\.isBusy)
        return busy.count + Set(found.map(\.remoteAddress)).subtracting(busy.map(\.remoteAddress)).count
    }

    /// Established connections, whether busy or idle.
    package func openConnections(of owner: Owner) throws(SwarmError) -> Int {
        try connections(of: owner, includingClosed: false) { $0.state == .established }.count
    }

    private func connections(
        of owner: Owner, includingClosed: Bool, where isCounted: @escaping (TCPSocket) -> Bool
    ) throws(SwarmError) -> [TCPSocket] {
        let path: String? = if case .namespace(let path) = owner { path } else { nil }
        let netlink: NetlinkSocket = try openInNetworkNamespace(path) { () throws(SwarmError) in
            try NetlinkSocket(NETLINK_SOCK_DIAG)
        }
        var listeners: [TCPSocket] = try Self.sockets(netlink, in: [.listen]) { path == nil || !$0.isLocal }
        if case .processes(let pids) = owner {
            let inodes: Set<UInt32> = Set(pids.flatMap(Self.socketInodes))
            listeners.removeAll { !inodes.contains($0.inode) }
        }
        guard !listeners.isEmpty else { return [] }
        let states: [TCPSocket.State] = TCPSocket.State.allCases.filter {
            $0 != .listen && $0 != .close && (includingClosed || $0 != .timeWait)
        }
        return try Self.sockets(netlink, in: states) { [listeners] socket in
            isCounted(socket) && (path == nil || !socket.isLocal) && listeners.contains { $0.accepts(socket) }
        }
    }

    static func sockets(
        _ netlink: NetlinkSocket, in states: [TCPSocket.State], isUDP: Bool = false,
        where isWanted: @escaping (TCPSocket) -> Bool
    ) throws(SwarmError) -> [TCPSocket] {
        var found: [TCPSocket] = []
        for family in [AF_INET, AF_INET6] {
            let request = inet_diag_req_v2(
                sdiag_family: UInt8(family), sdiag_protocol: UInt8(isUDP ? IPPROTO_UDP : IPPROTO_TCP),
                idiag_ext: states == [.listen] || isUDP ? 0 : 1 << (INET_DIAG_INFO - 1), pad: 0,
                idiag_states: states.reduce(0) { $0 | 1 << UInt32($1.rawValue) }, id: inet_diag_sockid())
            found += try netlink.dump(Int(SOCK_DIAG_BY_FAMILY), NetlinkRequest(request), "list TCP sockets") {
                TCPSocket(message: $0).flatMap { isWanted($0) ? $0 : nil }
            }
        }
        return found
    }

    /// Empty if the process has exited.
    static func socketInodes(ofProcess pid: Int) -> [UInt32] {
        guard let directory = unsafe opendir("/proc/\(pid)/fd") else { return [] }
        defer { unsafe closedir(directory) }
        var inodes: [UInt32] = []
        var target: [CChar] = [CChar](repeating: 0, count: 32)
        while let entry = unsafe readdir(directory) {
            // The link is read, not followed: it may lead to a file system that does not respond.
            let length: Int = unsafe withUnsafeBytes(of: &entry.pointee.d_name) { name in
                guard let start = unsafe name.assumingMemoryBound(to: CChar.self).baseAddress else { return 0 }
                return unsafe readlinkat(dirfd(directory), start, &target, 32)
            }
            let text: String = String(
                decoding: target.prefix(max(0, length)).map(UInt8.init(truncatingIfNeeded:)), as: UTF8.self)
            if text.hasPrefix("socket:["), let inode = UInt32(text.dropFirst(8).dropLast()) { inodes.append(inode) }
        }
        return inodes
    }
}
