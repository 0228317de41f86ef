import Glibc
import HostSystem
import NIOCore
import NIOPosix
package import NameService
package import SwarmCore
import Synchronization

/// Every container's resolver at 127.0.0.11: sockets inside the namespaces, answers from the shared directory.
package actor NameServer {
    private struct Attached {
        var view: ScopeBox
        var datagram: ResolverSocket
        var stream: any Channel
    }

    private let shared = SharedNames()
    private let budget: ResolverBudget
    private let forwarder: Forwarder
    private let loop: DatagramLoop
    private var attached: [String: Attached] = [:]

    var containerIDs: [String] { Array(attached.keys) }
    package nonisolated var counters: NameCounters { shared.counters }

    /// - Parameters:
    ///   - host: names the servers for containers that have none of their own.
    ///   - upstreamPort: their port, 53 but in tests.
    ///   - forwardedQueries: how many queries of all containers may wait for a server.
    package init(host: HostResolverFile, upstreamPort: UInt16 = 53, forwardedQueries: Int = 4096) throws(SwarmError) {
        let (datagrams, budget) = (try DatagramLoop(shared), ResolverBudget(forwardedQueries: forwardedQueries))
        let connector = UpstreamConnector(port: upstreamPort, datagrams: datagrams, responses: budget.responses)
        (loop, self.budget) = (datagrams, budget)
        forwarder = Forwarder(counters: shared.counters, host: host, connector: connector, pool: budget.forwarded)
    }

    /// Names that are gone are gone before the balancer lets their containers go.
    package func replaceDirectory(_ directory: ServiceDirectory) { shared.replace(directory) }

    /// Closes a container's resolver, so that its namespace can go.
    package func detach(_ id: String) {
        guard let resolver = attached.removeValue(forKey: id) else { return }
        loop.remove(resolver.datagram)
        resolver.stream.close(promise: nil)
        forwarder.removeContainer(id)
    }

    /// Leaves new queries to another process that has the same sockets. Those in progress are still answered.
    package func stopListening() {
        for resolver in attached.values {
            loop.remove(resolver.datagram)
            resolver.stream.close(promise: nil)
        }
    }

    /// Serves copies of `sockets`. For a container that is attached already, it only changes the settings.
    package func attach(_ id: String, _ settings: ResolverSettings, sockets: ResolverSockets) async throws {
        var scope = settings.scope
        let own = ContainerUpstreams(
            containerID: id, addresses: settings.upstreams, namespace: settings.namespace,
            hasEgress: scope.forwardsUpstream && scope.hasEgressList != true)
        // A container on internal networks may still query its own servers: those queries cannot leave its networks.
        if own != nil { scope.forwardsUpstream = true }
        if let present = attached[id] { return present.view.set(scope, own) }
        attached[id] = try await serve(sockets.duplicate(), ScopeBox(id, scope, own))
    }

    private func serve(_ sockets: ResolverSockets, _ view: ScopeBox) async throws -> Attached {
        let service = StreamService(shared: shared, view: view, forwarder: forwarder, responses: budget.responses)
        let datagram = ResolverSocket(sockets.datagram, view, forwarder)
        let stream = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .retryingFailedAccepts { [budget] in [ConnectionGate(budget.connections, view: view)] }
            .serverChannelOption(.maxMessagesPerRead, value: 1)
            // Connections inherit these. The kernel would else let each of them queue megabytes.
            .serverChannelOption(.socketOption(.so_rcvbuf), value: 8 << 10)
            .serverChannelOption(.socketOption(.so_sndbuf), value: 16 << 10)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelOption(.maxMessagesPerRead, value: 1)
            .childChannelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 2048))
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHandler(IdleStateHandler(allTimeout: StreamHandler.idleTimeout))
                    try pipeline.addHandler(StreamHandler(service))
                }
            }
            .withBoundSocket(sockets.stream).get()
        loop.add(datagram)
        return Attached(view: view, datagram: datagram, stream: stream)
    }
}
