import SwarmModel

/// Counts each node's live tasks on each network, so that finding a network's nodes reads no task.
struct NetworkPresence: Sendable {
    private var counts: [ObjectID: [ObjectID: Int]] = [:]

    func nodes(on networks: [ObjectID]) -> Set<ObjectID> { Set(networks.flatMap { (counts[$0] ?? [:]).keys }) }

    /// `amount` is 1 for a task as it is now, and -1 for the version that it replaces.
    mutating func add(_ amount: Int, of task: SwarmTask) {
        guard task.status.state >= .assigned, !task.status.state.isTerminal, let node = task.nodeID else { return }
        for network in (task.networksAttachments ?? []).map(\.network.id) {
            let count: Int = (counts[network]?[node] ?? 0) + amount
            counts[network, default: [:]][node] = count > 0 ? count : nil
            if counts[network]?.isEmpty == true { counts[network] = nil }
        }
    }
}
