import SwarmCore
package import SwarmModel

/// Which tasks have a volume. Moves, backups, restores, fencing and `volume.single-writer` all ask here.
///
/// | Task | Holds |
/// |---|---|
/// | A replica or a job's task, with one slot for the name | A claim, and its service's lease |
/// | A one-off command | The claim and the lease that its service would |
/// | A sidecar | Those of its partner, whose task starts first and ends last |
/// | A bystander, whose service has several slots for the name | No claim: it has whatever is on its node |
///
/// All lists are in the order of the tasks' IDs, and have no task that has ended.
package struct VolumeWriters {
    private let store: ObjectStore
    /// By node, and then by volume.
    private let claimants: Memo<ObjectID, [String: [SwarmTask]]> = Memo()
    private let activeWriters: Memo<ObjectID?, [String: [SwarmTask]]> = Memo()

    package init(_ store: ObjectStore) { self.store = store }

    /// The tasks on the node that have claimed the volume. They bind it to that node.
    package func claiming(_ name: String, on node: ObjectID) -> [SwarmTask] {
        let all: [String: [SwarmTask]] = claimants.value(for: node) {
            var found: [String: [SwarmTask]] = [:]
            store.forEachTask(onNode: node) { task in
                guard !task.status.state.isTerminal else { return }
                for claim in task.volumeClaims ?? [] { found[claim.name, default: []].append(task) }
            }
            return found
        }
        return Self.sorted(all[name] ?? [])
    }

    /// Whether one of ``claiming(_:on:)`` meets the condition.
    func isClaimed(_ name: String, on node: ObjectID, by matches: (SwarmTask) -> Bool) -> Bool {
        var isFound: Bool = false
        store.forEachTask(onNode: node) { task in
            if !isFound, !task.status.state.isTerminal, task.claims(name) { isFound = matches(task) }
        }
        return isFound
    }

    /// The tasks that have the volume's present copy.
    package func holders(of volume: TrackedVolume) -> [SwarmTask] {
        guard let node = volume.node else { return [] }
        return Self.sorted(claiming(volume.name, on: node) + bystanders(of: volume.name, on: [node], withReaders: true))
    }

    /// The tasks that must not run while the operation excludes tasks. They have its source, or a directory that it
    /// replaces.
    package func holders(of operation: VolumeOperation) -> [SwarmTask] {
        let all: [SwarmTask] = operation.volumes.flatMap { item in
            claiming(item.name, on: item.source ?? "")
                + bystanders(of: item.name, on: operation.nodes, withReaders: operation.stopsReaders)
        }
        return Self.sorted(all)
    }

    /// The tasks that have been told to start, and write to the volume. `node` is nil if a server has its data.
    func active(on name: String, node: ObjectID?) -> [SwarmTask] {
        let all: [String: [SwarmTask]] = activeWriters.value(for: node) {
            var found: [String: [SwarmTask]] = [:]
            func visit(_ task: SwarmTask) {
                guard task.desiredState > .ready, !task.status.state.isTerminal,
                    store.nodes[task.nodeID ?? ""]?.cannotStop(task) != true
                else { return }
                for mount in VolumeMount.written(by: task) {
                    found[mount.name(inSlot: task.slot ?? 0), default: []].append(task)
                }
            }
            if let node { store.forEachTask(onNode: node, visit) } else { store.tasks.forEach(visit) }
            return found
        }
        return Self.sorted(all[name] ?? [])
    }

    /// The tasks that are being stopped, and write to storage that the task must have to itself. They are of its slot,
    /// or a scale-down or the removal of their service has taken them out of theirs.
    package func rivals(of task: SwarmTask, for exclusive: [WritableStorage], among slot: [SwarmTask]) -> [SwarmTask] {
        guard !exclusive.isEmpty else { return [] }
        func isRival(_ other: SwarmTask) -> Bool {
            guard isStopping(other) else { return false }
            let held: StorageIndex<WritableStorage> = StorageIndex(other.writableStorage)
            return exclusive.contains { own in
                (own.access != .perSlot || other.slot == task.slot)
                    && held.overlaps(own, ofSameService: other.serviceID == task.serviceID)
                    && (other.serviceName == task.serviceName || !own.source.contains(".Service."))
            }
        }
        var found: [SwarmTask] = slot.filter(isRival)
        for id in store.taskIDsToRemove { store.tasks.visit(id) { if isRival($0) { found.append($0) } } }
        return Self.sorted(found)
    }

    /// The old service whose removal the service's tasks wait for.
    package func oldService(awaitedBy service: Service) -> OldServiceWait? {
        service.spec.awaitedServices.lazy.compactMap(store.services.named)
            .compactMap { OldServiceWait(of: service, for: $0) }.first
    }

    /// Nil for a task that has been told to start or to stop.
    package func oldService(awaitedBy task: SwarmTask) -> OldServiceWait? {
        guard task.desiredState == .ready, !task.status.state.isTerminal else { return nil }
        return store.services[task.serviceID ?? ""].flatMap { oldService(awaitedBy: $0) }
    }

    /// Whether the task's end is worth waiting for. On a node that is down, that needs a lease.
    package func isStopping(_ task: SwarmTask) -> Bool {
        task.desiredState > .complete && !task.status.state.isTerminal
            && store.nodes[task.nodeID ?? ""]?.cannotStop(task) != true
    }

    /// Whether the task is a sidecar whose partner has claimed the volume.
    func followsPartner(_ task: SwarmTask, to name: String) -> Bool {
        task.partnerID.flatMap { store.tasks[$0] }?.claims(name) == true
    }

    private func bystanders(of name: String, on nodes: [ObjectID], withReaders: Bool) -> [SwarmTask] {
        var found: [SwarmTask] = []
        for user in store.volumes.users(of: name) where !user.mount.hasOneSlot && (user.mount.isWritable || withReaders)
        {
            if user.mount.isOneOff, store.mutations.contains(.movesBesideOneOff) { continue }
            store.forEachTask(ofService: user.service) { task in
                guard task.status.state >= .assigned, !task.status.state.isTerminal,
                    nodes.contains(task.nodeID ?? ""), user.slot == nil || task.slot ?? user.slot == user.slot
                else { return }
                if !followsPartner(task, to: name) { found.append(task) }
            }
        }
        return found
    }

    private static func sorted(_ tasks: [SwarmTask]) -> [SwarmTask] {
        tasks.withoutRepeats(by: \.id).sorted { $0.id < $1.id }
    }
}

extension VolumeOperation {
    /// A reader would keep a directory that a move or a restore replaces.
    var stopsReaders: Bool { action != .backup }
    var nodes: [ObjectID] { [node] + volumes.compactMap(\.source) }
}

extension SwarmTask {
    package func claims(_ name: String) -> Bool { volumeClaims?.contains { $0.name == name } == true }
}
