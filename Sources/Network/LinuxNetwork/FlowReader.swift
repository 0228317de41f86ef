import CNetlink
import Glibc
import HostSystem
package import LoadBalancer
package import Overlay
package import SwarmCore

/// Lists the connections that conntrack has in a network's namespace.
///
/// It has a thread of its own, because the kernel walks the whole machine's table for each list.
package actor FlowReader {
    package struct Connection: Sendable {
        package var transport: TransportProtocol
        package var client: IPv4Address
        /// The address that the client asked for.
        package var target: IPv4Address
        /// Where the connection leads after NAT.
        package var server: IPv4Address
        package var serverPort: UInt16
        package var isClosed: Bool
    }

    /// For each network and address family. Further entries are not decoded.
    package static let maximumConnections = 20_000

    private nonisolated let thread = BlockingThread()
    package nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }
    private let kernel: KernelNetwork

    package init(_ kernel: KernelNetwork) { self.kernel = kernel }

    /// An IPv6 address is given as the IPv4 address that it follows from, or as 0.0.0.0 if there is none.
    package func connections(on network: DesiredNetwork) throws(SwarmError) -> [Connection] {
        let path = kernel.networkPath(network.id)
        guard isNetworkNamespace(path) else { return [] }
        let socket = try openInNetworkNamespace(path) { () throws(SwarmError) in try NetlinkSocket(NETLINK_NETFILTER) }
        let connections = try Self.list(socket, ipv6: nil)
        guard let mapping = network.ipv6 else { return connections }
        return try connections + Self.list(socket) { mapping.ipv4Address(for: $0) ?? IPv4Address(0) }
    }

    private static func list(_ socket: NetlinkSocket, ipv6: Flow.StandIn?) throws(SwarmError) -> [Connection] {
        let request = NetlinkRequest.netfilter(family: ipv6 == nil ? AF_INET : AF_INET6)
        var count = 0
        return try socket.dump(NetlinkSocket.message(IPCTNL_MSG_CT_GET), request, "list connections") { message in
            count += 1
            guard count <= maximumConnections, let flow = Flow(message, ipv6: ipv6), let transport = flow.transport
            else { return nil }
            return Connection(
                transport: transport, client: flow.source, target: flow.target, server: flow.answerer,
                serverPort: flow.answererPort, isClosed: flow.isClosed)
        }
    }
}

extension KernelNetwork {
    /// What was last applied; nil before that.
    package var desiredNetworking: DesiredNetworking? { desired }
}
