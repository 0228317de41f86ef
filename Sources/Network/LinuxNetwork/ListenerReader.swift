import CNetlink
import Glibc
import HostSystem
import SwarmCore

/// Lists the sockets on which tasks listen, through `sock_diag`. It sends the tasks nothing.
package actor ListenerReader {
    package struct Socket: Sendable, Hashable {
        /// `0.0.0.0` also for an IPv6 socket that accepts IPv4 on all addresses.
        package let address: String
        package let port: UInt16
        package let isUDP: Bool
    }

    package struct Query: Sendable {
        let owner: ConnectionCounter.Owner
        let tcpPorts: [UInt16]
        let needsUDP: Bool

        /// Without `needsUDP`, UDP sockets are read only if `tcpPorts` is empty, or one of them has no listener.
        package init(_ owner: ConnectionCounter.Owner, tcpPorts: [UInt16], needsUDP: Bool) {
            (self.owner, self.tcpPorts, self.needsUDP) = (owner, tcpPorts, needsUDP)
        }
    }

    private nonisolated let thread: BlockingThread = BlockingThread()
    package nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    package init() {}

    /// Nil for each query that failed. One thread visits all of the namespaces.
    package func read(_ queries: [Query]) -> [[Socket]?] {
        let opened: [NetlinkSocket?]? = try? onShortLivedThread {
            queries.map { query in
                guard case .namespace(let path) = query.owner, (try? enterNetworkNamespace(path)) != nil else {
                    return nil
                }
                return try? NetlinkSocket(NETLINK_SOCK_DIAG)
            }
        }
        return queries.enumerated().map { index, query in
            guard case .processes(let pids) = query.owner else {
                return opened?[index].flatMap { try? Self.sockets($0, query, inodes: nil) }
            }
            let inodes: Set<UInt32> = Set(pids.flatMap(ConnectionCounter.socketInodes))
            return try? Self.sockets(NetlinkSocket(NETLINK_SOCK_DIAG), query, inodes: inodes)
        }
    }

    private static func sockets(
        _ netlink: NetlinkSocket, _ query: Query, inodes: Set<UInt32>?
    ) throws(SwarmError) -> [Socket] {
        func list(isUDP: Bool) throws(SwarmError) -> [Socket] {
            try ConnectionCounter.sockets(netlink, in: [isUDP ? .close : .listen], isUDP: isUDP) {
                inodes?.contains($0.inode) != false
            }.map { Socket(address: address(of: $0), port: $0.localPort, isUDP: isUDP) }
        }
        let tcp: [Socket] = try list(isUDP: false)
        let hasAll: Bool = query.tcpPorts.allSatisfy { port in tcp.contains { $0.port == port } }
        guard query.needsUDP || !hasAll || query.tcpPorts.isEmpty else { return tcp }
        // A kernel without `udp_diag` gives an empty list, where a task's namespace has at least the resolver's socket.
        let udp: [Socket] = (try? list(isUDP: true)) ?? []
        guard !query.needsUDP || !udp.isEmpty else {
            throw SwarmError(.unimplemented, "the kernel may be unable to list UDP sockets")
        }
        return tcp + udp
    }

    private static func address(of socket: TCPSocket) -> String {
        if socket.localAddress.allSatisfy({ $0 == 0 }) { return socket.isIPv6Only ? "::" : "0.0.0.0" }
        return IPv6Address(bytes: socket.localAddress)?.description
            ?? socket.localAddress.map(String.init).joined(separator: ".")
    }
}
