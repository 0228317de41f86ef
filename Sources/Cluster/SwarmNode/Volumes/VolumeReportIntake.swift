package import Store
package import SwarmCore
package import SwarmModel

/// Brings the swarm's records in line with what a node has on its disk.
package struct VolumeReportIntake {
    /// A machine that has joined again may find its former ID ready for this long.
    private static let longestOverlap: Duration = .seconds(120)

    private let report: VolumeReport
    private let nodeID: ObjectID
    private let now: Timestamp

    package init(_ report: VolumeReport, from node: ObjectID, at now: Timestamp) {
        self.report = report
        self.nodeID = node
        self.now = now
    }

    /// Most reports say nothing new, and need no write.
    package func changes(_ store: ObjectStore) -> Bool {
        var draft = StoreDraft(store, maximumActions: .max)
        apply(to: &draft)
        return !draft.actions.isEmpty
    }

    func apply(to draft: inout StoreDraft) {
        guard let node = draft.store.nodes[nodeID] else { return }
        for (name, held) in report.held.sorted(by: { $0.key < $1.key }) {
            if let record = record(of: name, holding: held, on: node, in: draft.store) { draft.put(record) }
        }
        for record in draft.store.volumes.owned(by: nodeID) where report.held[record.name]?.copy != record.copy {
            noteAbsence(of: record, in: &draft)
        }
        for step in report.steps {
            guard var operation = draft.store.volumes.operation(id: step.operation), operation.node == nodeID,
                operation.phase == step.phase, operation.isActive, operation.result == nil
            else { continue }
            var result: VolumeStepResult = step.result
            result.error = result.error.map { String($0.prefix(VolumeOperation.maximumTextLength)) }
            result.errorWithoutOutput = result.errorWithoutOutput.map {
                String($0.prefix(VolumeOperation.maximumTextLength))
            }
            result.warning = result.warning.map { String($0.prefix(VolumeOperation.maximumTextLength)) }
            operation.result = result
            draft.put(operation)
        }
        guard var survey = draft.store.volumes.survey else { return }
        survey.awaitedNodes.removeAll { $0 == nodeID || hasReplaced($0, node, in: draft.store) }
        draft.put(survey)
    }

    /// Nil if the copy changes nothing.
    private func record(
        of name: String, holding held: VolumeReport.Held, on node: Node, in store: ObjectStore
    ) -> TrackedVolume? {
        guard var record = store.volumes[name] else {
            // The volume is from before a restore, or from a swarm that the node has left.
            guard (try? TrackedVolume.checkName(name)) != nil, store.volumes.count < TrackedVolume.maximumCount,
                store.volumes.activeOperation(on: name) == nil, !store.isBeingRenamed(name, on: nodeID)
            else { return nil }
            var found = TrackedVolume(name: name, stack: held.stack, copy: held.copy, origin: nil)
            found.replaceCopy(with: held.copy, origin: nil, on: node, hasData: true)
            return found
        }
        if record.node != nodeID, record.clones?.contains(nodeID) == true,
            held.copy.generation <= record.copy.generation
        {
            return nil
        }
        if held.copy == record.copy {
            guard record.node == nodeID || store.volumes.survey != nil && hasReplaced(record.node, node, in: store)
            else { return takingOver(record, on: node, in: store) }
            (record.origin, record.hasData, record.isMissing) = (nil, true, false)
            record.setOwner(node)
            return record
        }
        guard supersedes(held.copy, record, in: store) else { return nil }
        if record.origin == .failover, held.copy.generation < record.copy.generation {
            // The generation must not fall, or the failover's copy would win if a task has started on it unseen.
            let copy: VolumeCopy = record.copy.successor(id: record.copy.id + "-returned")
            record.replaceCopy(with: copy, origin: .existing, on: node, hasData: true)
        } else {
            record.replaceCopy(with: held.copy, origin: nil, on: node, hasData: true)
        }
        return record
    }

    /// The node has the current copy, but is not its node. It may be the same machine under a new ID, or a clone.
    private func takingOver(_ stored: TrackedVolume, on node: Node, in store: ObjectStore) -> TrackedVolume? {
        var record: TrackedVolume = stored
        let former: Node? = store.nodes[record.node ?? ""]
        if former?.status.state == "ready", !record.isMissing, node.createdAt + Self.longestOverlap < now {
            record.clones = ((record.clones ?? []) + [nodeID]).suffix(TrackedVolume.maximumListLength)
            return record
        }
        guard hasReplaced(record.node, node, in: store) else { return nil }
        if case .silence = LossVerdict(of: record, in: store).hold, former?.status.hasLeft != true { return nil }
        // With a new generation, no other image of the same disk can take the volume over after this one.
        record.replaceCopy(with: stored.copy.successor(id: "on-" + nodeID), origin: .existing, on: node, hasData: true)
        record.movedFrom = stored.history
        return record
    }

    private func supersedes(_ copy: VolumeCopy, _ record: TrackedVolume, in store: ObjectStore) -> Bool {
        let isRelated: Bool = copy.lineage == record.copy.lineage
        // The swarm's state was restored from before this copy was made.
        if isRelated, copy.generation > record.copy.generation { return true }
        guard !record.hasData else { return false }
        // The lost node has returned before a task could start without it.
        if record.origin == .failover {
            return isRelated && copy.generation == record.copy.generation - 1 && !store.isBinding(record)
        }
        // A first task on this node takes the data over by itself.
        return record.copy.generation == 1 && record.node != nodeID
    }

    /// Whether the node is the same machine as a former one, which has left or was restored under a new ID.
    ///
    /// A copy of a machine's disk is older than the original, so it does not count while the original may return.
    private func hasReplaced(_ id: ObjectID?, _ node: Node, in store: ObjectStore) -> Bool {
        guard let former = store.nodes[id ?? ""] else { return true }
        return former.status.state != "ready" && former.description.hostname == node.description.hostname
    }

    private func noteAbsence(of stored: TrackedVolume, in draft: inout StoreDraft) {
        var record: TrackedVolume = stored
        if record.slot?.isReleased == true, !report.staged.contains(record.copy.id) {
            return draft.removeVolume(record.name)
        }
        if report.removed[record.name] == record.copy.id {
            // A task that is on its way makes the volume again.
            if VolumeWriters(draft.store).claiming(record.name, on: nodeID).isEmpty { draft.removeVolume(record.name) }
            return
        }
        if report.external.contains(record.name) {
            (record.isExternal, record.isShared) = (true, report.shared?.contains(record.name))
        } else if record.origin == nil || record.origin == .staged {
            record.isMissing = record.origin == nil || !report.staged.contains(record.copy.id)
        }
        draft.put(record)
    }
}
