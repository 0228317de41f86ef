package import Store
import SwarmCore
package import SwarmModel

/// Brings the swarm's records in line with what a node has on its disk.
package struct VolumeReportIntake {
    private let report: VolumeReport
    private let nodeID: ObjectID

    package init(_ report: VolumeReport, from node: ObjectID) { (self.report, nodeID) = (report, node) }

    /// Most reports say nothing new, and need no write.
    package func changes(_ store: ObjectStore) -> Bool {
        var draft = StoreDraft(store, maximumActions: .max)
        if store.tracksVolumes { apply(to: &draft) }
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
                store.volumes.activeOperation(on: name) == nil
            else { return nil }
            var found = TrackedVolume(name: name, stack: held.stack, copy: held.copy, origin: nil)
            found.replaceCopy(with: held.copy, origin: nil, on: node, hasData: true)
            return found
        }
        if held.copy == record.copy {
            guard record.node == nodeID || hasReplaced(record.node, node, in: store) else { return nil }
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
        if report.removed[record.name] == record.copy.id {
            // A task that is on its way makes the volume again.
            if draft.store.tasks(claiming: record.name, on: nodeID).isEmpty { draft.removeVolume(record.name) }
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
