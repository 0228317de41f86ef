import HashTreeCollections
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

    /// As they were before the service's plan. Nil if it has no such volumes.
    private var source: (slots: ServiceSlots, tasks: Table<SwarmTask>, stored: [String: ObjectID])?

    init() {}

    init(of service: Service, _ slots: ServiceSlots?, in store: ObjectStore) {
        guard let slots, service.spec.mode.replicated != nil, !service.spec.options.placementSticky,
            !service.spec.isSidecar,
            service.spec.taskTemplate.hasNamedLocalVolume
                || store.sidecars(of: service).contains(where: \.spec.taskTemplate.hasNamedLocalVolume)
        else { return }
        source = (slots, store.tasks, service.placementState?.volumeNodes ?? [:])
    }

    subscript(key: SlotKey) -> ObjectID? {
        guard let source, case .number(let number) = key else { return nil }
        var found: [(rank: Int, createdAt: Timestamp, node: ObjectID)] = []
        for task in (source.slots.taskIDs[key] ?? []).compactMap({ source.tasks[$0] }) where task.isCanary != true {
            let hasRun: Bool = task.runningSince != nil || task.status.containerStatus?.pid ?? 0 > 0
            let hasWritten: Bool =
                hasRun && (task.spec.hasNamedLocalVolume || task.sidecars?.contains(where: \.hasLocalVolume) == true)
            guard let node = hasWritten ? task.nodeID : task.volumeNode else { continue }
            // A task that still holds its slot has outlived any younger one that failed to replace it.
            found.append((hasWritten && task.isCurrent ? 1 : 0, task.createdAt, node))
        }
        return found.max(by: <)?.node ?? source.stored[String(number)]
    }

    /// The service with the nodes of slots that are about to lose all their tasks.
    func storing(_ slots: [SlotKey], in service: Service) -> Service {
        var stored: [String: ObjectID] = service.placementState?.volumeNodes ?? [:]
        for case .number(let number) in slots where number <= Self.maximumStored {
            if let node = self[.number(number)] { stored[String(number)] = node }
        }
        var service: Service = service
        service.editPlacement { $0.volumeNodes = stored.isEmpty ? nil : stored }
        return service
    }
}

extension TaskSpec {
    fileprivate var hasNamedLocalVolume: Bool { containerSpec?.mounts?.contains(where: \.isLocalVolume) == true }
}
