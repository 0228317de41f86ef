import Store
import SwarmCore
import SwarmModel

/// Brings the records of a service's data in line with what its tasks' nodes have found.
extension Workspace {
    /// Returns false if the draft is full.
    mutating func followFindings(of service: Service) -> Bool {
        inheritCopies(service)
        let all: [SwarmTask] = awakeSlots(of: service).tasks
        if store.volumes.mounts(of: service.id).contains(where: { $0.isWritable && !$0.hasOneSlot }) {
            for task in all.sorted(by: { ($0.slot ?? 0, $0.id) < ($1.slot ?? 0, $1.id) }) where !draft.isFull {
                if takeCopies(along: task, of: service) { tasksAwaitingMove.insert(task.id) }
            }
        }
        guard store.volumes.slots.has(service.id) || all.contains(where: \.hasFoundData) else { return !draft.isFull }
        let tasks: [SwarmTask] = awakeSlots(of: service).tasks.sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
        for holder in SlotHolder.all(among: tasks, of: service) {
            guard !draft.isFull else { return false }
            trackUnnamedVolumes(of: holder, in: service)
            bindToFolders(holder, of: service)
            noteDatabases(of: holder)
        }
        releaseEndedSlots(of: service)
        return !draft.isFull
    }

    private mutating func noteDatabases(of holder: SlotHolder) {
        for finding in holder.findings where finding.place == .volume || finding.place == .unnamed {
            guard let database = finding.database, var record = store.volumes[finding.source],
                record.node == holder.task.nodeID
            else { continue }
            record.database = database
            if finding.server != nil { record.serverPath = finding.path }
            draft.put(record)
        }
    }
}
