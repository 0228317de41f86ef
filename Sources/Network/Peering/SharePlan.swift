package import SwarmCore
package import SwarmModel

/// Which peers get their share of one service's new connections now.
package struct SharePlan: Sendable, Equatable {
    package enum State: String, Sendable, Codable {
        case active
        case notLinked = "not linked"
        case notExported = "not exported"
        case down = "peer down"
        case unready = "no ready task"
    }

    package struct Part: Sendable, Equatable {
        package var wanted: PeerShare
        package var state: State
        var target: PeerDirectory.Target?

        /// In hundredths of a percent.
        package var weight: Int { state == .active ? wanted.share.hundredths : 0 }
    }

    package let parts: [Part]

    /// `unreachable` has the peers that this node cannot reach, whatever the leader finds.
    package init(
        _ shares: [PeerShare], service: String, stack: String?, in directory: PeerDirectory,
        unreachable: Set<ObjectID> = []
    ) {
        parts = shares.map { (wanted: PeerShare) -> Part in
            guard let peer = directory.peers.first(where: { $0.name == wanted.peer }) else {
                return Part(wanted: wanted, state: .notLinked)
            }
            guard let twin = directory.twins(of: service, stack: stack, in: [peer.name]).first else {
                return Part(wanted: wanted, state: .notExported)
            }
            if peer.link.isDown == true || unreachable.contains(peer.id) { return Part(wanted: wanted, state: .down) }
            let isUnready: Bool = peer.link.imports.contains { $0.name == service && $0.isUnready == true }
            return Part(wanted: wanted, state: isUnready ? .unready : .active, target: twin)
        }
    }

    /// What leaves the swarm. The share of a peer that gets nothing stays here.
    package var total: Share { Share(hundredths: parts.reduce(0) { $0 + $1.weight }) }

    /// The peers that get connections. The first is drawn by weight.
    package func targets(using generator: inout some RandomNumberGenerator) -> [PeerDirectory.Target] {
        var active: [Part] = parts.filter { $0.weight > 0 }
        guard !active.isEmpty else { return [] }
        var point: Int = Int.random(in: 0..<total.hundredths, using: &generator)
        while point >= active[0].weight {
            let passed: Part = active.removeFirst()
            point -= passed.weight
            active.append(passed)
        }
        return active.compactMap(\.target)
    }
}
