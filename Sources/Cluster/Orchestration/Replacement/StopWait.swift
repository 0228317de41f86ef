package import Store
package import SwarmCore
package import SwarmModel

/// What a prepared task waits for before it starts: the tasks of its slot, and other writers of its storage.
package struct StopWait {
    package let stopping: [SwarmTask]
    /// Set only if no task is stopping.
    package let singleWriter: SingleWriterWait?
    /// The prepared task starts at this time even if they still run. Nil with exclusive storage or fencing.
    package let deadline: Timestamp?

    /// Returns nil if there is nothing to wait for. A task on a node that is down counts only if it is fenced.
    package init?(of task: SwarmTask, among slot: [SwarmTask], in store: ObjectStore) {
        let writers: VolumeWriters = .init(store)
        let rivals: [SwarmTask] = writers.rivals(
            of: task, for: Self.storageAcrossNodes(of: task, in: store), among: slot)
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
        guard !found.isEmpty || second != nil else { return nil }
        let longest: Duration = found.map(\.longestStop).max() ?? .zero
        let wait: Duration = max(Reconciler.maximumStopWait, longest + Reconciler.stopWaitMargin)
        let isStrict: Bool = isFenced || second != nil || !rivals.isEmpty || found.contains(where: \.mayHoldLease)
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
