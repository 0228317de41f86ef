package import SwarmCore
package import SwarmModel

/// What the records of their volumes remember about the members of a service with a `primary.*` probe.
package struct MemberRecords {
    /// By slot, for the slots that have a task which is meant to run.
    private var volumes: [Int: [TrackedVolume]] = [:]
    /// The slot that was the primary last, unless its data has been given up or the slot has been scaled away.
    package private(set) var lastPrimary: Int?

    package init(of service: Service, in store: ObjectStore) {
        let mounts: [VolumeMount] = store.volumes.mounts(of: service.id).filter {
            $0.isPerSlot && $0.isWritable && $0.sidecar == nil
        }
        guard !mounts.isEmpty, service.spec.options.hasPrimaryProbe else { return }
        store.forEachTask(ofService: service.id) { task in
            guard let slot = task.slot, task.desiredState <= .running else { return }
            volumes[slot] = mounts.compactMap { store.volumes[$0.name(inSlot: slot)] }
        }
        let terms: [(Timestamp, Int)] = volumes.flatMap { slot, own in
            own.compactMap(\.primarySince).map { ($0, slot) }
        }
        lastPrimary = terms.max(by: <)?.1
    }

    package func volumes(inSlot slot: Int?) -> [TrackedVolume] { volumes[slot ?? 0] ?? [] }

    /// See ``TrackedVolume/isBehind``.
    package func isBehind(_ task: SwarmTask) -> Bool { volumes(inSlot: task.slot).contains { $0.isBehind == true } }

    /// The records that change because `primary` has the role, and the tasks in the slots `replicas` follow it.
    package func changes(primary: Int, replicas: Set<Int>, at now: Timestamp) -> [TrackedVolume] {
        volumes.sorted { $0.key < $1.key }.flatMap { slot, own in
            own.compactMap { stored in
                var record: TrackedVolume = stored
                if slot == primary {
                    record.primarySince = stored.primarySince ?? now
                } else if record.primarySince.take() != nil {
                    record.isBehind = true
                }
                if slot == primary || replicas.contains(slot) { record.isBehind = nil }
                return record == stored ? nil : record
            }
        }
    }
}
