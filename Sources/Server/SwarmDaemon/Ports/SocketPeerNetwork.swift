import ClusterSecurity
import Logging
import Membership
import SwarmCore
import SwarmNode
import Transport

/// Peers over mutual TLS, and gossip over encrypted datagrams.
struct SocketPeerNetwork: PeerNetwork {
    /// Links whose names start with this are the daemon's own. Their addresses are not the machine's.
    let ownLinkPrefix: String
    let logger: Logger
    let interfaces: HostInterfaces = HostInterfaces()

    func addresses() -> MachineAddresses { addresses(among: HostAndPort.interfaces()) }
    func cachedAddresses() -> MachineAddresses? { interfaces.cached().map(addresses(among:)) }

    private func addresses(among all: HostInterfaces.List) -> MachineAddresses {
        MachineAddresses(all, ownPrefix: ownLinkPrefix, preferred: MachineFacts.defaultAddress(among: all))
    }

    func checkListening(_ peers: (host: String, port: UInt16), gossipPort: UInt16) async throws(SwarmError) {
        try await ListeningProbe.check(peers, gossipPort: gossipPort)
    }

    func listen(_ listener: PeerListener) async throws(SwarmError) -> any PeerLinks {
        let now: @Sendable () -> Timestamp = { SystemClock.timestamp() }
        let receive = listener.receive
        var settings = PeerTransport.Configuration()
        (settings.listenHost, settings.listenPort) = (listener.host, listener.port)
        (settings.strangerCalls, settings.patientCalls) = (listener.openCalls, listener.slowCalls)
        let bulk = BulkTransport(identity: listener.identity, logger: logger, now: now, serve: listener.serveBulk)
        let links = Links(
            interfaces: interfaces, bulk: bulk,
            peers: PeerTransport(
                configuration: settings, identity: listener.identity, loop: NodeLoop.eventLoop, logger: logger,
                now: now, bulk: bulk, receive: { receive(.peer($0, from: $1.nodeID)) }, answer: listener.answer),
            gossip: GossipTransport(
                listenHost: "0.0.0.0", port: listener.gossipPort, ring: listener.gossipKeys,
                identity: listener.identity, loop: NodeLoop.eventLoop, logger: logger, now: now,
                receive: { receive(.gossip($0)) }))
        do throws(SwarmError) {
            _ = try await links.peers.start()
            _ = try await links.gossip.start()
        } catch {
            await links.shutdown()
            throw error
        }
        return links
    }

    func callAsStranger(
        _ call: PeerCall, address: String, timeout: Duration,
        trust: @escaping @Sendable ([[UInt8]]) throws(SwarmError) -> Void
    ) async throws(SwarmError) -> [UInt8] {
        try await StrangerClient.call(call, address: address, trust: trust, timeout: timeout)
    }

    func probeHost(_ address: PeerAddress, within timeout: Duration) async -> HostAnswer? {
        await HostProbe.ask(address, within: timeout)
    }

    private struct Links: PeerLinks {
        let interfaces: HostInterfaces
        let bulk: BulkTransport
        let peers: PeerTransport
        let gossip: GossipTransport

        func send(_ message: PeerMessage, to route: PeerRoute) { peers.send(message, to: route) }

        func call(
            _ call: PeerCall, to route: PeerRoute, needsManager: Bool, timeout: Duration?
        ) async throws(SwarmError) -> [UInt8] {
            try await peers.call(call, to: route, needsManager: needsManager, timeout: timeout)
        }

        func openBulk(to route: PeerRoute) async throws(SwarmError) -> BulkConnection { try await bulk.open(to: route) }

        func reconnect(_ route: PeerRoute) { peers.returned(route) }

        func gossip(_ effect: MembershipEffect) {
            guard case .locate(let address) = effect else { return gossip.perform(effect) }
            if let host = IPv4Address(address.host) { interfaces.askNeighbour(host) }
        }

        func replaceIdentity(_ identity: NodeIdentity) {
            bulk.replaceIdentity(identity)
            peers.replaceIdentity(identity)
            gossip.replaceIdentity(identity)
        }

        func replaceGossipKeys(_ keys: KeyRing) { gossip.replaceRing(keys) }

        func shutdown() async {
            bulk.shutdown()
            await gossip.shutdown()
            await peers.shutdown()
        }
    }
}
