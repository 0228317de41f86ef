import ClusterSecurity
import LibCrypto
import Membership
import SwarmCore
import SwarmNode
import Transport

@testable import SwarmDaemon

/// The network that a test's nodes share. It checks certificates and gossip keys as the real transports do.
@NodeLoop
final class MemorySwitch {
    /// By host.
    var listeners: [String: PeerListener] = [:]
    /// This host cannot call this node, as if the node were behind NAT.
    var blockedCall: (host: String, node: String) = ("", "")
    /// So many answers to joins are lost on their way back.
    var lostGrants = 0
    /// How often each call was tried, by name.
    var calls: [String: Int] = [:]
    let clock: ManualClock
    /// Who asked for each open gossip exchange, and under which ticket.
    private var exchanges: [UInt64: (host: String, ticket: UInt64)] = [:]
    private var lastExchange: UInt64 = 0
    /// Serial numbers of chains and of the roots that were found to trust them.
    private var verified: Set<[[UInt8]]> = []

    init(_ clock: ManualClock) { self.clock = clock }

    /// Both ends, if they are up and trust each other.
    func connect(_ host: String, to nodeID: String) -> (from: PeerListener, to: PeerListener)? {
        guard let from = listeners[host],
            let to = listeners.values.first(where: { $0.identity.principal.nodeID == nodeID }),
            trusts(from.identity, to.identity), trusts(to.identity, from.identity)
        else { return nil }
        return (from, to)
    }

    private func trusts(_ judge: NodeIdentity, _ peer: NodeIdentity) -> Bool {
        guard peer.certificate.counts(at: clock.timestamp()) else { return false }
        let key = (peer.chain + judge.trust.roots).map(\.serial)
        if verified.contains(key) { return true }
        let verifier = PeerVerifier(trust: judge.trust)
        guard (try? verifier.verify(chain: peer.chain.map(\.der), at: clock.timestamp())) != nil else { return false }
        verified.insert(key)
        return true
    }

    func gossip(_ effect: MembershipEffect, from host: String) {
        guard let sender = listeners[host] else { return }
        switch effect {
        case .send(let datagram, let address):
            guard let receiver = listeners[address.host],
                (try? receiver.gossipKeys.open(sender.gossipKeys.seal([0]))) != nil
            else { return }
            receiver.receive(.gossip(.received(datagram, from: PeerAddress(host: host, port: sender.gossipPort))))
        case .openExchange(let ticket, let address, let state):
            guard let id = listeners[address.host]?.identity.principal.nodeID, let ends = connect(host, to: id) else {
                return sender.receive(.gossip(.exchangeFailed(ticket: ticket)))
            }
            lastExchange += 1
            exchanges[lastExchange] = (host, ticket)
            ends.to.receive(.gossip(.exchangeRequested(ticket: lastExchange, state)))
        case .answerExchange(let ticket, let state):
            guard let asker = exchanges.removeValue(forKey: ticket) else { return }
            listeners[asker.host]?.receive(.gossip(.exchangeAnswered(ticket: asker.ticket, state)))
        default: break
        }
    }
}

/// One machine on a ``MemorySwitch``.
struct MemoryPeerNetwork: PeerNetwork {
    let host: String
    let network: MemorySwitch

    func cachedAddresses() -> MachineAddresses? { addresses() }

    func addresses() -> MachineAddresses {
        MachineAddresses(IPv4Address(host).map { [("eth0", $0)] } ?? [], ownPrefix: "sw", preferred: host)
    }

    @NodeLoop func checkListening(_ peers: (host: String, port: UInt16), gossipPort: UInt16) throws(SwarmError) {
        guard ["0.0.0.0", host].contains(peers.host), network.listeners[host] == nil else {
            throw SwarmError(.failedPrecondition, "cannot listen at \(peers.host)")
        }
    }

    @NodeLoop func listen(_ listener: PeerListener) throws(SwarmError) -> any PeerLinks {
        try checkListening((listener.host, listener.port), gossipPort: listener.gossipPort)
        network.listeners[host] = listener
        return Links(host: host, network: network)
    }

    @NodeLoop func callAsStranger(
        _ call: PeerCall, address: String, timeout: Duration,
        trust: @escaping @Sendable ([[UInt8]]) throws(SwarmError) -> Void
    ) async throws(SwarmError) -> [UInt8] {
        guard let listener = network.listeners[HostAndPort.host(of: address)] else {
            throw SwarmError(.unavailable, "\(address) cannot be reached")
        }
        try trust(listener.identity.chain.map(\.der))
        let answer = try await listener.answer(call, nil, host + ":40000").get()
        guard call.name == ClusterCall.enrol.name, network.lostGrants > 0 else { return answer }
        network.lostGrants -= 1
        throw SwarmError(.unavailable, "the connection was reset", underlying: StrangerClient.Unanswered())
    }

    func probeHost(_ address: PeerAddress, within timeout: Duration) -> HostAnswer? { .accepted }

    private struct Links: PeerLinks {
        let host: String
        let network: MemorySwitch

        func send(_ message: PeerMessage, to route: PeerRoute) {
            NodeLoop.enqueue {
                guard let (from, to) = network.connect(host, to: route.nodeID) else { return }
                to.receive(.peer(message, from: from.identity.principal.nodeID))
            }
        }

        @NodeLoop func call(
            _ call: PeerCall, to route: PeerRoute, needsManager: Bool, timeout: Duration?
        ) async throws(SwarmError) -> [UInt8] {
            network.calls[call.name, default: 0] += 1
            guard network.blockedCall != (host, route.nodeID), let (from, to) = network.connect(host, to: route.nodeID)
            else {
                throw SwarmError(.unavailable, "\(route.nodeID) cannot be reached")
            }
            if needsManager { try to.identity.principal.require(.manager) }
            return try await to.answer(call, from.identity.principal, host + ":40000").get()
        }

        func openBulk(to route: PeerRoute) throws(SwarmError) -> BulkConnection {
            throw SwarmError(.unimplemented, "the network in memory has no bulk connections")
        }

        func reconnect(_ route: PeerRoute) {}
        func gossip(_ effect: MembershipEffect) { NodeLoop.enqueue { network.gossip(effect, from: host) } }
        func replaceIdentity(_ new: NodeIdentity) { NodeLoop.enter { network.listeners[host]?.identity = new } }
        func replaceGossipKeys(_ keys: KeyRing) { NodeLoop.enter { network.listeners[host]?.gossipKeys = keys } }
        @NodeLoop func shutdown() { network.listeners[host] = nil }
    }
}
