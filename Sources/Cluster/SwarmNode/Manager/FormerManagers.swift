package import Store
package import SwarmCore
import SwarmModel

/// Finds the demoted nodes that have become ordinary workers, whose removal replaces no key.
package struct FormerManagers: Sendable {
    /// A node erases its log within seconds. One that is removed by force this soon is probably distrusted.
    package static let probation: Duration = .seconds(600)

    private var readySince: [ObjectID: Instant] = [:]

    package init() {}

    /// Returns the writes for the nodes that have been ready without a vote for the whole ``probation``.
    package mutating func step(_ store: ObjectStore, at now: Instant) -> [StoreAction] {
        let ready = Self.withoutVote(in: store).filter { $0.status.state == "ready" }
        readySince = Dictionary(uniqueKeysWithValues: ready.map { ($0.id, readySince[$0.id] ?? now) })
        return ready.filter { readySince[$0.id, default: now] + Self.probation <= now }.map(Self.clearing)
    }

    /// The writes that go with a new root. No node without a vote gets its key.
    package static func clearingAll(in store: ObjectStore) -> [StoreAction] { withoutVote(in: store).map(clearing) }

    private static func withoutVote(in store: ObjectStore) -> [Node] {
        var nodes: [Node] = []
        store.nodes.forEach {
            if $0.mayHoldKeys == true, $0.spec.role == "worker", $0.managerStatus == nil { nodes.append($0) }
        }
        return nodes
    }

    private static func clearing(_ stored: Node) -> StoreAction {
        var node = stored
        node.mayHoldKeys = nil
        return .update(.node(node))
    }
}
