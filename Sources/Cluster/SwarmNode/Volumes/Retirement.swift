package import Store
package import SwarmCore
package import SwarmModel

/// Keeps a node in its swarm while it has the only copy of some data, unless the user forces the step.
package enum Retirement {
    private static let maximumListed: Int = 10

    /// Names each piece of data that would be lost with the node, and its remedy.
    package static func obstacles(of node: ObjectID, in store: ObjectStore) -> [String] {
        store.dataLeftBehind(on: node).map { "\($0.subject): \($0.remedy)" }
    }

    static func checkRemoval(of node: Node, in store: ObjectStore) throws(SwarmError) {
        try refuse(
            obstacles(of: node.id, in: store), .failedPrecondition,
            "node \(node.displayName) has the only copy of this data, and can't be removed",
            "Data moves only from a running node, so bring it back first. Use `--force` if the machine is gone for "
                + "good, or has joined again under a new ID")
    }

    /// `obstacles` are a manager's answer.
    package static func checkLeaving(obstacles: [String]) throws(SwarmError) {
        try refuse(
            obstacles, .unavailable, "this node has the only copy of this data, and can't leave the swarm",
            "Run those commands on a manager. With `--force` the node leaves, and the data stays on its disk")
    }

    /// Without a manager's answer, each tracked volume that the node has may be the only copy.
    package static func checkLeaving(holding volumes: [VolumeInventory.Volume]) throws(SwarmError) {
        try refuse(
            volumes.filter { $0.copy != nil && !$0.isEmpty }.map { "volume \($0.name)" }, .unavailable,
            "this node can't leave the swarm, because no manager says whether it has the only copy of this data",
            "Move it with `swarmctl volume move --node NODE VOLUME` on a manager, or remove it with `swarmctl volume "
                + "rm` here. With `--force` the node leaves, and the data stays on its disk")
    }

    private static func refuse(
        _ obstacles: [String], _ code: SwarmError.Code, _ reason: String, _ remedy: String
    ) throws(SwarmError) {
        guard !obstacles.isEmpty else { return }
        let rest: [String] = obstacles.count > maximumListed ? ["and \(obstacles.count - maximumListed) more"] : []
        let list: String = (obstacles.prefix(maximumListed) + rest).map { "  \($0)\n" }.joined()
        throw SwarmError(code, "\(reason):\n\(list)\(remedy)")
    }
}
