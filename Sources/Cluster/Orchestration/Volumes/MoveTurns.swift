package import Store
package import SwarmCore
package import SwarmModel

/// Decides whether another move may begin, from the moves under way on each node.
package struct MoveTurns {
    private enum Kind {
        case automatic, outgoing, incoming

        var limits: PoolLimits {
            switch self {
            case .automatic: PoolLimits("automatic moves from a node", places: 6, share: 2, reserved: 0, hold: nil)
            // `BulkTransport` accepts as many connections.
            case .outgoing: PoolLimits("moves from a node", places: 72, share: 32, reserved: 8, hold: nil)
            case .incoming: PoolLimits("moves to a node", places: 72, share: 32, reserved: 8, hold: nil)
            }
        }
    }

    private struct Key: Hashable {
        let kind: Kind
        let node: ObjectID
    }

    private let store: ObjectStore
    private var pools: [Key: SharedPool<ObjectID>] = [:]

    package init(in store: ObjectStore) {
        self.store = store
        for move in store.volumes.activeOperations where move.action == .move {
            // A requested move does not wait for automatic ones, but they wait for it.
            for key in Self.keys(from: move.volumes.map(\.source), to: move.node, isAutomatic: true) {
                _ = Self.take(move, in: &pools[key, default: SharedPool(key.kind.limits)])
            }
        }
    }

    /// Why a requested move cannot begin now.
    package func wait(of move: VolumeOperation) -> PoolWait? {
        for key in Self.keys(from: move.volumes.map(\.source), to: move.node, isAutomatic: false) {
            var pool: SharedPool<ObjectID> = pools[key] ?? SharedPool(key.kind.limits)
            if let wait = Self.take(move, in: &pool) { return wait }
        }
        return nil
    }

    /// Why a volume that has to leave its node is not moving yet, if other moves are the reason.
    package func wait(of volume: TrackedVolume) -> PoolWait? {
        guard store.volumes.activeOperation(on: volume.name) == nil, let wait = wait(toMove: [volume], to: nil),
            MoveReason(of: VolumeGroup(of: [volume.name], in: store), in: store) != nil
        else { return nil }
        return wait
    }

    /// Why an automatic move cannot begin now.
    func wait(toMove volumes: [TrackedVolume], to target: ObjectID?) -> PoolWait? {
        let stacks: Set<String?> = Set(volumes.map(\.stack))
        let owner = PoolOwner(stack: stacks.count == 1 ? stacks.first ?? nil : nil)
        for key in Self.keys(from: volumes.map(\.node), to: target, isAutomatic: true) {
            var pool: SharedPool<ObjectID>? = pools[key]
            if let wait = pool?.take("", for: owner) { return wait }
        }
        return nil
    }

    private static func keys(from sources: [ObjectID?], to target: ObjectID?, isAutomatic: Bool) -> [Key] {
        let kinds: [Kind] = isAutomatic ? [.automatic, .outgoing] : [.outgoing]
        let nodes: [ObjectID] = Set(sources.compactMap(\.self)).sorted()
        let outgoing: [Key] = nodes.flatMap { node in kinds.map { Key(kind: $0, node: node) } }
        guard let target else { return outgoing }
        return outgoing + [Key(kind: .incoming, node: target)]
    }

    private static func take(_ move: VolumeOperation, in pool: inout SharedPool<ObjectID>) -> PoolWait? {
        guard let wait = pool.take(move.id, for: move.poolOwner) else { return nil }
        return move.isByAdmin == true && pool.limits.reserved > 0 ? pool.take(move.id, for: .admin) : wait
    }
}
