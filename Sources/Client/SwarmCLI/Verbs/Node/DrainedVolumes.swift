import APITypes
import Compose
import SwarmCore
import SwarmModel

/// What the volumes on a drained node mean for `node update --wait`, from successive polls.
struct DrainedVolumes: Sendable {
    static let pollInterval: Duration = .seconds(1)

    private(set) var progress = VolumeProgressLines()
    /// Why the node keeps a task. It is set only while no other data moves.
    private(set) var failure: String?
    /// The pending tasks whose data stays on the node.
    private(set) var heldTasks: Set<ObjectID> = []
    /// The volumes that move, or may be about to. A drain also moves those that a service names and no task has.
    private(set) var awaited: [String] = []
    /// False once the node is known to have no volume.
    private(set) var hasVolumes: Bool = true
    /// The volumes without a task that had no move at the last poll.
    private var resting: Set<String> = []
    /// Between two steps of the leader, a state can look final. It has to be seen twice.
    private var earlier: (failure: String?, held: Set<ObjectID>) = (nil, [])

    /// Whether data moves, or a backup or a restore has to end before it can.
    var isBusy: Bool { !progress.operations.isEmpty }

    /// `open` are the tasks that the wait depends on: those on the node, or else their replacements.
    mutating func observe(_ volumes: [VolumeStatus], on node: ObjectID, open: [SwarmTask]) {
        func tasks(of volume: VolumeStatus) -> [SwarmTask] {
            open.filter { volume.isFollowed(by: $0.serviceID, slot: $0.slot) }
        }
        let local: [VolumeStatus] = volumes.filter { $0.nodeID == node }
        progress.update(
            local.filter { $0.operation?.action == .move || !tasks(of: $0).isEmpty }.compactMap(\.operation))
        let idle: [VolumeStatus] = isBusy ? [] : local
        let unattended: [VolumeStatus] = local.filter { $0.users.contains(where: \.follows) && tasks(of: $0).isEmpty }
            .filter { [.ok, .moving, .backingUp, .restoring].contains($0.state) }
        let stuck: [VolumeStatus] = idle.filter { tasks(of: $0).contains { $0.nodeID == node } }
        let problem: String? = (stuck + (isBusy ? [] : unattended)).compactMap(\.moveProblem).first
        // A move may have to wait for its turn among those of other nodes.
        let mayQueue: Bool = volumes.contains { $0.operation?.action == .move }
        let due: [VolumeStatus] = unattended.filter {
            mayQueue || $0.operation != nil || $0.failedMove != nil || !resting.contains($0.name)
        }
        awaited = Set((due + local.filter { $0.operation?.action == .move }).map(\.name)).sorted()
        resting = mayQueue ? [] : Set(unattended.filter { $0.operation == nil }.map(\.name))
        hasVolumes = !local.isEmpty
        let held: Set<ObjectID> = Set(idle.flatMap(tasks).filter(\.status.isPendingForVolume).map(\.id))
        (failure, heldTasks) = (problem == earlier.failure ? problem : nil, held.intersection(earlier.held))
        earlier = (problem, held)
    }

    /// A drained node is often removed next, and then its data would be lost.
    static func warning(_ volumes: [VolumeStatus], on node: Node) -> String? {
        let names: [String] = volumes.filter { $0.nodeID == node.id && [.ok, .unused, .backingUp].contains($0.state) }
            .map(\.name)
        guard !names.isEmpty else { return nil }
        return "Warning: node \(node.displayName) still has the data of these volumes: "
            + "\(WarningSummary.list(names, limit: 20)). Before you remove the node, move them "
            + "with `swarmctl volume move --node NODE VOLUME`."
    }
}
