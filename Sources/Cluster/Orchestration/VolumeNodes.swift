import Scheduling
import Store
import SwarmCore
import SwarmModel

/// For each slot of a replicated service, the node that last ran it with named local volumes.
///
/// Each task carries the node on to its successor, so it outlives the task history. The service stores it only for
/// slots that a scale-down removes, because each write to a service makes a concurrent client's update fail.
struct VolumeNodes {
    /// The most removed slots whose nodes a service stores. The lowest numbers are kept.
    static let maximumStored: Int = 1000

    private var nodes: [Int: ObjectID] = [:]

    init() {}

    init(of service: Service, in store: ObjectStore) {
        guard service.spec.mode.replicated != nil, !service.spec.options.placementSticky, !service.spec.isSidecar,
            service.spec.taskTemplate.hasNamedLocalVolume
                || store.sidecars(of: service).contains(where: \.spec.taskTemplate.hasNamedLocalVolume)
        else { return }
        for (slot, node) in service.placementState?.volumeNodes ?? [:] {
            if let number = Int(slot) { nodes[number] = node }
        }
        var found: [(slot: Int, node: ObjectID, rank: Int, createdAt: Timestamp)] = []
        store.forEachTask(ofService: service.id) { task in
            guard let slot = task.slot, task.isCanary != true else { return }
            let hasRun: Bool = task.runningSince != nil || task.status.containerStatus?.pid ?? 0 > 0
            let hasWritten: Bool =
                hasRun && (task.spec.hasNamedLocalVolume || task.sidecars?.contains(where: \.hasLocalVolume) == true)
            guard let node = hasWritten ? task.nodeID : task.volumeNode else { return }
            // A task that still holds its slot has outlived any younger one that failed to replace it.
            found.append((slot, node, hasWritten && task.isCurrent ? 1 : 0, task.createdAt))
        }
        found.sort { ($0.rank, $0.createdAt, $0.node) < ($1.rank, $1.createdAt, $1.node) }
        for entry in found { nodes[entry.slot] = entry.node }
    }

    subscript(key: SlotKey) -> ObjectID? {
        if case .number(let number) = key { nodes[number] } else { nil }
    }

    /// The service with the nodes of slots that are about to lose all their tasks.
    func storing(_ slots: [SlotKey], in service: Service) -> Service {
        var stored: [String: ObjectID] = service.placementState?.volumeNodes ?? [:]
        for case .number(let number) in slots where number <= Self.maximumStored {
            if let node = nodes[number] { stored[String(number)] = node }
        }
        var service: Service = service
        service.editPlacement { $0.volumeNodes = stored.isEmpty ? nil : stored }
        return service
    }
}

extension TaskSpec {
    fileprivate var hasNamedLocalVolume: Bool { containerSpec?.mounts?.contains(where: \.isLocalVolume) == true }
}
