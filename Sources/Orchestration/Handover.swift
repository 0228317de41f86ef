import Store
import SwarmCore
import SwarmModel

/// The next step of a stop-first update in one slot.
///
/// The new task is first a standby: it gets a node, its image and its container while the old task runs. So an image
/// that cannot be pulled, a bad mount or a lack of room costs no running task.
enum Handover {
    case wait
    /// The standby is no longer wanted, and the old task stays.
    case cancel
    /// The old task stops, and the standby starts after it.
    case proceed

    init(to standby: SwarmTask, from old: [SwarmTask], isWanted: Bool, nodes: Table<Node>) {
        guard !old.isEmpty else {
            self = .proceed
            return
        }
        // On a full network, only the old task's address is left for the new one.
        let needsAddress: Bool = standby.status.state == .new && standby.status.err != nil
        let areNodesReady: Bool = (old + [standby]).compactMap(\.nodeID).allSatisfy {
            nodes[$0]?.status.state == "ready"
        }
        let isPrepared: Bool = areNodesReady && (standby.status.state == .ready || needsAddress)
        self = !isWanted ? .cancel : isPrepared ? .proceed : .wait
    }

    /// The tasks of a slot that run on until a standby is prepared.
    static func protectedTasks(in slot: Slot, of service: Service, _ store: ObjectStore) -> [SwarmTask] {
        if case .node(let id) = slot.key, store.nodes[id]?.satisfies(service.spec.taskTemplate.placement) != true {
            return []
        }
        return slot.current.filter { $0.status.state >= .starting && !$0.isStopped }
    }
}

extension Workspace {
    /// Runs after the update has counted its failures, so that an update that has just paused stops no other task.
    mutating func advanceHandovers(of service: Service) {
        let isUpdating: Bool = service.updateStatus?.isInProgress == true && service.stableSpec == nil
        let waiting: [Slot] = slots(of: service).values.filter { $0.tasks.contains(where: \.isWaitingStandby) }
        for slot in waiting.sorted(by: { $0.key < $1.key }) {
            guard !draft.isFull else { return revisit(at: now) }
            guard var standby = slot.tasks.last(where: \.isWaitingStandby) else { continue }
            let old: [SwarmTask] = slot.current.filter { $0.id != standby.id && !$0.isStopped }
            let isWanted: Bool = isUpdating && !slot.isHeld && isCurrentVersion(standby, of: service)
            switch Handover(to: standby, from: old, isWanted: isWanted, nodes: store.nodes) {
            case .wait: break
            case .cancel: want(.shutdown, of: standby)
            case .proceed:
                for task in old { want(.shutdown, of: task) }
                (standby.isStandby, standby.handoverAt) = (nil, now)
                draft.put(.task(standby))
            }
        }
    }
}
