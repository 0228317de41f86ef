import ClusterSecurity
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization

/// Looks for another machine that runs as this node. Only a TLS handshake under the node's identity counts as proof.
///
/// It calls without a certificate, because a peer would drop the other machine's connection for one with it.
struct CloneSearch: Sendable {
    struct Clone: Sendable {
        let address: String
        /// Nil if the call failed after the handshake.
        let claim: IdentityClaim?
    }

    /// Where the called node reaches the node with this ID.
    static let addresses = NodeCall<Anyone, String, [String]>("node.addresses")
    /// With true, the caller runs too, and the called machine should compare their claims as well.
    static let claim = NodeCall<Anyone, Bool, IdentityClaim>("node.claim")

    private static let maximumAsked: Int = 3
    private static let timeout: Duration = .seconds(1)

    let context: NodeContext
    let credentials: SwarmCredentials
    let isRunning: Bool

    /// Tries these addresses, and those that the peers have for this node.
    func run(at known: [String]) async -> Clone? {
        let machine: MachineAddresses = context.ports.peers.addresses()
        for address in Set((known + (await askPeers())).map(HostAndPort.withPort)).sorted()
        where !machine.has(HostAndPort.host(of: address)) {
            if let clone = await probe(address) { return clone }
        }
        return nil
    }

    /// The first answer is enough, so a peer that is down delays no start.
    private func askPeers() async -> [String] {
        let peers = credentials.record.peers.compactMap(\.addresses.first).prefix(Self.maximumAsked)
        let (answers, sink) = AsyncStream<[String]>.makeStream()
        for peer in peers {
            Task {
                let found = try? await Self.addresses.send(
                    credentials.record.nodeID, to: HostAndPort.withPort(peer), over: context.ports.peers,
                    timeout: Self.timeout
                ) { chain throws(SwarmError) in try verify(chain, .anyNode) }
                sink.yield(found ?? [])
            }
        }
        for await found in answers.prefix(peers.count) where !found.isEmpty {
            return Array(found.prefix(Self.maximumAsked))
        }
        return []
    }

    private func probe(_ address: String) async -> Clone? {
        let isProven = Atomic<Bool>(false)
        let claim: IdentityClaim? = try? await Self.claim.send(
            isRunning, to: address, over: context.ports.peers, timeout: Self.timeout * 2
        ) { chain throws(SwarmError) in
            try verify(chain, .node(credentials.record.nodeID))
            isProven.store(true, ordering: .releasing)
        }
        return isProven.load(ordering: .acquiring) ? Clone(address: address, claim: claim) : nil
    }

    private func verify(_ chain: [[UInt8]], _ expected: PeerVerifier.Expectation) throws(SwarmError) {
        _ = try PeerVerifier(trust: credentials.identity.trust, expecting: expected)
            .verify(chain: chain, at: context.clock.timestamp())
    }
}
