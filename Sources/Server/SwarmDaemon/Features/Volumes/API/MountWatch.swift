import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Lets the leader find a `MountedVolume` on further nodes: those that have joined, returned, or got it since.
@NodeLoop
final class MountWatch {
    /// A round costs the same in a swarm of any size.
    private static let nodesPerRound: Int = 50

    private let node: NodeParts
    private var lastAsked: ObjectID?
    private var isAsking: Bool = false

    init(_ node: NodeParts) { self.node = node }

    func beginRound() {
        let store: ObjectStore = node.view.store
        let records: [TrackedVolume] = store.volumes.all.filter {
            $0.mountingNodes != nil && !store.volumes.users(of: $0.name).isEmpty
        }
        guard !isAsking, !records.isEmpty else { return }
        let lists: [Set<ObjectID>] = records.map { Set($0.mountingNodes ?? []) }
        let lacking: [Node] = store.nodes.sorted.filter { node in
            node.status.state == "ready" && lists.contains { !$0.contains(node.id) }
        }
        let next: Int = lastAsked.flatMap { last in lacking.firstIndex { $0.id > last } } ?? 0
        let asked: [Node] = Array((lacking[next...] + lacking[..<next]).prefix(Self.nodesPerRound))
        let names: [String] = zip(records, lists).filter { _, list in asked.contains { !list.contains($0.id) } }
            .prefix(VolumeDiscovery.maximumNames).map(\.0.name)
        guard !asked.isEmpty else { return }
        lastAsked = asked.last?.id
        isAsking = true
        Task {
            await ask(asked, for: names)
            isAsking = false
        }
    }

    private func ask(_ nodes: [Node], for names: [String]) async {
        let answers: NodeInventories = await NodeInventories.search(nodes, for: names, node.nodeCalls)
        let search = MountSearch(store: node.view.store, answers: answers)
        for volume in names.compactMap({ search.store.volumes[$0] }).compactMap(search.widening) {
            try? await node.view.write(LeaderCommand.volume(.noteMounted(volume)).request())
        }
    }
}
