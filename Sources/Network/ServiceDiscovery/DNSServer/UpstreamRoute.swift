import NameService
import NIOCore
import SwarmCore

/// An upstream server and the network namespace from which it is queried.
struct UpstreamServer: Sendable, Equatable {
    var address: String
    /// The path of the container's namespace; nil for the host's.
    var namespace: String?
}

/// The servers that one container named with `--dns`.
struct ContainerUpstreams: Sendable, Equatable {
    let containerID: String
    let servers: [UpstreamServer]

    /// Fails if the container uses the host's servers. A container that is only on internal networks has no egress.
    init?(containerID: String, addresses: [String], namespace: String, hasEgress: Bool) {
        self.containerID = containerID
        servers = addresses.compactMap { address in
            let unscoped = String(address.prefix { $0 != "%" })
            let normalized = (try? SocketAddress(ipAddress: unscoped, port: 0))?.ipAddress ?? unscoped
            let plain = normalized.trimmingPrefix("::ffff:")
            // This is the embedded server itself.
            guard plain != ResolverSockets.address.description else { return nil }
            // Containers have no IPv6 route, so only the host can reach an IPv6 server on another machine.
            let needsHost = plain.contains(":") && plain != "::1" && plain != "::"
            return UpstreamServer(address: address, namespace: needsHost && hasEgress ? nil : namespace)
        }
        if servers.isEmpty { return nil }
    }
}

/// Where and how one query is forwarded.
struct UpstreamRoute: Sendable {
    static let maximumServers = 8

    /// The container that has these servers to itself; nil for the host's servers.
    let containerID: String?
    let servers: [UpstreamServer]
    let options: ForwardingOptions
    let searchDomains: [String]
    /// Routes with different scopes do not share cached responses.
    let cacheScope: String
    let caller: ElasticShares.Caller

    init(_ view: ScopeBox.View, host: ResolverConfiguration) {
        containerID = view.upstreams?.containerID
        caller = view.caller
        let all = view.upstreams?.servers ?? host.nameservers.map { UpstreamServer(address: $0) }
        servers = Array(all.prefix(Self.maximumServers))
        options = ForwardingOptions(view.scope.options.isEmpty ? host.options : view.scope.options)
        searchDomains = view.scope.search ?? host.search
        // Behind a local stub resolver, a VPN changes the search list but not the server's address.
        cacheScope = containerID ?? "host " + host.search.joined(separator: " ")
    }
}
