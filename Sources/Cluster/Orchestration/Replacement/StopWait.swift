package import Store
package import SwarmCore
package import SwarmModel

/// The tasks that must stop before a prepared task starts: those of its slot, and other writers of its storage.
package struct StopWait {
    package let stopping: [SwarmTask]
    /// The prepared task starts at this time even if they still run. Nil with exclusive storage or fencing.
    package let deadline: Timestamp?

    /// Returns nil if none of them is stopping. A task on a node that is down counts only if it is fenced.
    package init?(of task: SwarmTask, among slot: [SwarmTask], in store: ObjectStore) {
        func isStopping(_ other: SwarmTask) -> Bool {
            !other.isCurrent && !other.isStopped && store.nodes[other.nodeID ?? ""]?.cannotStop(other) != true
        }
        var (found, hasWriter): ([SwarmTask], Bool) = (slot.filter(isStopping), false)
        let exclusive: [WritableStorage] = Self.storageAcrossNodes(of: task, in: store)
        if !exclusive.isEmpty {
            hasWriter = found.contains { Self.writes($0, to: exclusive, of: task) }
            // A scale-down, or the removal of their service, has taken these tasks out of their slots.
            for id in store.taskIDsToRemove where !found.contains(where: { $0.id == id }) {
                store.tasks.visit(id) { other in
                    guard isStopping(other), Self.writes(other, to: exclusive, of: task) else { return }
                    found.append(other)
                    hasWriter = true
                }
            }
        }
        if task.options.fenceAfter != nil {
            for other in store.taskIDsToRemove.compactMap({ store.tasks[$0] })
            where other.displayName == task.displayName && isStopping(other) && !found.contains(other) {
                found.append(other)
            }
            hasWriter = true
        }
        guard let longest = found.map(\.longestStop).max() else { return nil }
        let wait: Duration = max(Reconciler.maximumStopWait, longest + Reconciler.stopWaitMargin)
        stopping = found
        let isStrict: Bool = hasWriter || found.contains(where: \.mayHoldLease)
        deadline = isStrict ? nil : max(task.startAfter ?? .zero, task.handoverAt ?? task.createdAt) + wait
    }

    func lasts(at now: Timestamp) -> Bool { deadline.map { $0 > now } ?? true }

    /// Each node guards the storage that only it has. A path or a volume's name may stand for storage on a server.
    private static func storageAcrossNodes(of task: SwarmTask, in store: ObjectStore) -> [WritableStorage] {
        guard !task.writableStorage.isEmpty, let service = store.services[task.serviceID ?? ""] else { return [] }
        return service.withVersion(task.spec, labels: task.serviceLabels, registryAuth: nil).spec.exclusiveStorage
            .filter { $0.access != .perNode }
    }

    private static func writes(_ other: SwarmTask, to storage: [WritableStorage], of task: SwarmTask) -> Bool {
        storage.contains { own in
            (own.access != .perSlot || other.slot == task.slot)
                && other.writableStorage.contains { own.overlaps($0, ofSameService: other.serviceID == task.serviceID) }
                && (other.serviceName == task.serviceName || !own.source.contains(".Service."))
        }
    }
}
