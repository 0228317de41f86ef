import SwarmCore
import SwarmModel

/// What nodes have answered about their volumes.
struct NodeInventories: Sendable {
    static let standardTimeout: Duration = .seconds(5)

    var byNode: [ObjectID: VolumeInventory] = [:]
    /// The nodes that were asked and did not respond.
    var silent: [ObjectID] = []
    /// The answers to `VolumeCalls.mounts`.
    var mounts: [ObjectID: [String: Bool]] = [:]

    /// All calls together take at most twice the timeout.
    static func ask(
        _ nodes: [ObjectID], for names: [String]?, measures: Bool = false, timeout: Duration = standardTimeout,
        _ calls: NodeCalls
    ) async -> NodeInventories {
        let query = VolumeCalls.InventoryQuery(names: names, measures: measures)
        let results = await calls.callAll(
            VolumeCalls.inventory, on: nodes, timeout: timeout, totalTimeout: timeout * 2
        ) { _ in query }
        let answers: [ObjectID: VolumeInventory] = results.compactMapValues { try? $0.get() }
        return NodeInventories(byNode: answers, silent: nodes.filter { answers[$0] == nil })
    }

    /// Also asks what the names stand for, on the nodes where they may be something else than plain directories.
    static func search(_ nodes: [Node], for names: [String], _ calls: NodeCalls) async -> NodeInventories {
        let timeout: Duration = VolumeDiscovery.timeout
        var answers: NodeInventories = await ask(nodes.map(\.id), for: names, timeout: timeout, calls)
        let further: [ObjectID] = nodes.filter { node in
            answers.byNode[node.id].map { node.hasVolumePlugin || $0.external?.isEmpty == false } == true
        }.map(\.id)
        guard !further.isEmpty else { return answers }
        // A plugin may have to ask its server.
        answers.mounts = await calls.callAll(
            VolumeCalls.mounts, on: further, timeout: standardTimeout, totalTimeout: standardTimeout
        ) { _ in names }.compactMapValues { try? $0.get() }
        return answers
    }

    /// By name, each in the order of the nodes' IDs.
    var volumes: [String: [OnNode<VolumeInventory.Volume>]] { Dictionary(grouping: all(\.volumes), by: \.item.name) }
    var oldCopies: [String: [OnNode<VolumeInventory.OldCopy>]] {
        Dictionary(grouping: all(\.oldCopies), by: \.item.name)
    }

    private func all<Item>(_ list: KeyPath<VolumeInventory, [Item]>) -> [OnNode<Item>] {
        byNode.sorted { $0.key < $1.key }.flatMap { node, inventory in
            inventory[keyPath: list].map { OnNode(node: node, item: $0) }
        }
    }

    struct OnNode<Item: Sendable>: Sendable {
        var node: ObjectID
        var item: Item
    }
}
