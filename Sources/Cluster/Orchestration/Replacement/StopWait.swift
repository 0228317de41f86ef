package import Store
package import SwarmCore
package import SwarmModel

/// What a prepared task waits for before it starts: the tasks of its slot, and other writers of its storage.
package struct StopWait {
    package let stopping: [SwarmTask]
    /// Set only if no task is stopping.
    package let singleWriter: SingleWriterWait?
    /// Set while the service that the task's service replaces exists.
    package let oldService: OldServiceWait?
    /// The prepared task starts at this time even if they still run. Nil with exclusive storage or fencing.
    package let deadline: Timestamp?

    /// Returns nil if there is nothing to wait for. A task on a node that is down counts only if it is fenced.
    package init?(of task: SwarmTask, among slot: [SwarmTask], in store: ObjectStore) {
        let writers: VolumeWriters = .init(store)
        var rivals: [SwarmTask] = writers.rivals(
            of: task, for: Self.storageAcrossNodes(of: task, in: store), among: slot)
        // The storage was exclusive for the old service, even if the new one would share it.
        if let names = store.services[task.serviceID ?? ""]?.spec.awaitedServices, !names.isEmpty {
            rivals += writers.rivals(of: task, for: task.writableStorage, among: []).filter { other in
                names.contains(other.serviceName ?? "") && !rivals.contains { $0.id == other.id }
            }
        }
        var found: [SwarmTask] = slot.filter(writers.isStopping)
        found += rivals.filter { rival in !found.contains { $0.id == rival.id } }
        let isFenced: Bool = task.options.fenceAfter != nil
        for other in isFenced ? store.taskIDsToRemove.compactMap({ store.tasks[$0] }) : []
        where other.displayName == task.displayName && writers.isStopping(other) && !found.contains(other) {
            found.append(other)
        }
        stopping = found
        let second: SingleWriterWait? = SingleWriterWait(of: task, in: store)
        singleWriter = found.isEmpty ? second : nil
        oldService = writers.oldService(awaitedBy: task)
        let awaitsUser: Bool = second != nil || oldService != nil || DatabaseWait(of: task, in: store) != nil
        guard !found.isEmpty || awaitsUser else { return nil }
        let longest: Duration = found.map(\.longestStop).max() ?? .zero
        let wait: Duration = max(Reconciler.maximumStopWait, longest + Reconciler.stopWaitMargin)
        // The slot's own volumes are in no spec, and have one writer too.
        let hasOwnVolume: Bool = task.volumeClaims?.contains { $0.path != nil } == true
        let isStrict: Bool =
            isFenced || hasOwnVolume || awaitsUser || !rivals.isEmpty || found.contains(where: \.mayHoldLease)
        deadline = isStrict ? nil : max(task.startAfter ?? .zero, task.handoverAt ?? task.createdAt) + wait
    }

    func lasts(at now: Timestamp) -> Bool { deadline.map { $0 > now } ?? true }

    /// Each node guards the storage that only it has. A path or a volume's name may stand for storage on a server.
    private static func storageAcrossNodes(of task: SwarmTask, in store: ObjectStore) -> [WritableStorage] {
        guard !task.writableStorage.isEmpty, let service = store.services[task.serviceID ?? ""] else { return [] }
        return service.withVersion(task.spec, labels: task.serviceLabels, registryAuth: nil).spec.exclusiveStorage
            .filter { $0.access != .perNode }
    }
}
