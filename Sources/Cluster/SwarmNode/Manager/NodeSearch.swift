import Dispatching
import Store
import SwarmCore
import SwarmModel

/// When the leader of a restored or forced cluster announces itself again to nodes that have no session.
///
/// Those nodes cannot find a restored manager: they know neither its identity nor its address, and their gossip
/// admits no member that a leader has not named. The leader has to contact them, also when they come back late.
struct NodeSearch: Sendable {
    static let firstInterval: Duration = .seconds(1)
    static let longestInterval: Duration = .seconds(10)

    private(set) var nextAt: Instant
    private var interval = NodeSearch.firstInterval

    init(at now: Instant) { nextAt = now + Self.firstInterval }

    mutating func isDue(at now: Instant) -> Bool {
        guard nextAt <= now else { return false }
        interval = min(interval * 2, Self.longestInterval)
        nextAt = now + interval
        return true
    }
}

extension NodeMachine {
    mutating func searchForNodes(at now: Instant) -> [NodeEffect] {
        guard manager?.search?.isDue(at: now) == true, let dispatcher = manager?.dispatcher else { return [] }
        let missing = store.nodes.ids.filter { !dispatcher.hasSession($0) && !leftNodes.contains($0) }
        // A node that has had a session knows this leader, and one that joins later is told by its manager.
        if missing.isEmpty { manager?.search = nil }
        return post(missing.map(dispatcher.announce))
    }
}
