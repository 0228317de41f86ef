import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Turns a user's request and the nodes' answers into a command for the leader, or says why there is none.
extension VolumeScope {
    /// The data that a restore reads.
    struct SavedData: Sendable {
        var source: VolumeOperation.Restore
        var stack: String?
        var isDump: Bool = false
        /// The node of an old copy.
        var node: ObjectID?
        /// It is set if the data may go to another volume than the one that it was.
        var destination: String?
    }

    /// Records a volume that has no record, if only one node has data under its name.
    func track(_ name: String, given answers: NodeInventories) throws(SwarmError) -> VolumeCommand {
        try requireAnswers(answers, about: name)
        let all = answers.volumes[name] ?? []
        let filled = all.filter { !$0.item.isEmpty }
        let candidates = filled.isEmpty ? all : filled
        guard let found = candidates.first(where: { covers(name, reported: $0.item.stack) }) else {
            throw Self.notFound(name)
        }
        guard !store.volumes.isPerNode(name) else {
            throw SwarmError(
                .failedPrecondition,
                "volume \(name) is not tracked, because several tasks write to it, each on its own node. Give its "
                    + "service one replica, or put {{.Task.Slot}} into the volume's name")
        }
        guard candidates.count == 1 else {
            throw SwarmError(
                .conflict,
                "volume \(name) is not tracked, and exists on \(describe(candidates.map(\.node))). Choose the current "
                    + "copy with `swarmctl volume adopt --node NODE \(name)`")
        }
        return .track(volume: name, node: found.node, stack: stack(of: name, reported: found.item.stack))
    }

    /// `answers` are those of the node alone.
    func adopt(_ name: String, on node: ObjectID, given answers: NodeInventories) throws(SwarmError) -> VolumeCommand {
        let record: TrackedVolume? = try record(name)
        try requireAnswers(answers, about: name)
        guard let found = answers.volumes[name]?.first, covers(name, reported: found.item.stack) else {
            throw SwarmError(
                .notFound,
                "node \(hostname(node)) has no local volume \(name): `swarmctl volume status \(name)` lists its copies")
        }
        return .adopt(volume: name, node: node, stack: stack(of: name, reported: found.item.stack) ?? record?.stack)
    }

    /// An unnamed volume also takes the old copy of one that its service has had at the same path.
    func oldCopy(_ id: String, for name: String, given answers: NodeInventories) throws(SwarmError) -> SavedData {
        let slot: SlotMount? = store.volumes[name]?.slot
        let former: VolumeInventory.OldCopy? = answers.oldCopies.values.joined().map(\.item).first { copy in
            copy.id == id && slot != nil && copy.service == slot?.serviceName && copy.mountPath == slot?.path
        }
        var saved: SavedData = try oldCopy(id, of: former?.name ?? name, given: answers)
        saved.destination = name
        return saved
    }

    func oldCopy(_ id: String, of name: String, given answers: NodeInventories) throws(SwarmError) -> SavedData {
        let copies = (answers.oldCopies[name] ?? []).filter { covers(name, reported: $0.item.stack) }
        guard let found = copies.first(where: { $0.item.id == id }) else {
            let silent: String = answers.silent.isEmpty ? "" : ", but \(describe(answers.silent)) did not respond"
            throw SwarmError(
                .notFound,
                "old copy \(id) of volume \(name) not found\(silent): `swarmctl volume status \(name)` lists them")
        }
        return SavedData(
            source: .init(volume: name, oldCopy: id), stack: stack(of: name, reported: found.item.stack),
            node: found.node)
    }

    /// `answers` are about the destination: `newName`, or else the saved volume's own name.
    func restore(
        _ saved: SavedData, as newName: String?, on asked: ObjectID?, given answers: NodeInventories
    ) throws(SwarmError) -> VolumeCommand {
        let name: String = newName ?? saved.destination ?? saved.source.volume
        guard principal.covers(stack: saved.stack) else { throw Self.notFound(saved.source.volume) }
        guard !saved.isDump || name != saved.source.volume else {
            throw SwarmError(
                .failedPrecondition,
                "snapshot \(saved.source.snapshot ?? "") holds a command's output, which cannot replace the files of "
                    + "volume \(name). Restore it to a new volume with --as NAME, mount that in a task, and load the "
                    + "file with the database's own client, such as psql")
        }
        if let holder = saved.node, let asked, holder != asked {
            throw SwarmError(
                .invalidArgument,
                "the old copy is on node \(hostname(holder)), and can only be restored there. Leave out --node, and "
                    + "move the volume afterwards")
        }
        try requireDestination(name)
        let record: TrackedVolume? = store.volumes[name]
        var node: ObjectID? = saved.node ?? asked
        let existing = (answers.volumes[name] ?? []).filter { $0.node == (node ?? record?.node ?? $0.node) }
        try requireOwnership(of: existing.map(\.item))
        if let node, answers.silent.contains(node) { throw noAnswer(from: [node], about: name) }
        if newName != nil, record != nil || !existing.isEmpty {
            throw SwarmError(.conflict, "volume \(name) exists already: choose another name for --as")
        }
        if record == nil, node == nil, !existing.isEmpty {
            guard existing.count == 1 else {
                throw SwarmError(
                    .conflict, "volume \(name) exists on \(describe(existing.map(\.node))): choose one with --node")
            }
            node = existing.first?.node
        }
        return .restore(volume: name, from: saved.source, node: node, stack: saved.stack)
    }

    /// A move, a restore and an empty start set aside what their node has under the name.
    func requireOwnership(of replaced: [VolumeInventory.Volume]) throws(SwarmError) {
        for volume in replaced where !covers(volume.name, reported: volume.stack) { throw Self.outside(volume.name) }
    }

    func requireAnswers(_ answers: NodeInventories, about name: String) throws(SwarmError) {
        guard answers.silent.isEmpty else { throw noAnswer(from: answers.silent, about: name) }
    }

    /// Another stack's services would read a new volume that has a name of theirs.
    private func requireDestination(_ name: String) throws(SwarmError) {
        guard let stacks = principal.stacks else { return }
        let isOwn: Bool =
            store.volumes[name].map { principal.covers(stack: $0.stack) }
            ?? (stacks.contains { name.hasPrefix($0 + "_") }
                && store.volumes.users(of: name).allSatisfy { includes(service: $0.service) })
        guard isOwn else { throw Self.outside(name) }
    }

    private static func outside(_ name: String) -> SwarmError {
        SwarmError(
            .permissionDenied,
            "cannot write to volume \(name): it is outside your stacks. Use a name that begins with STACK_, or ask an "
                + "admin")
    }

    private func noAnswer(from nodes: [ObjectID], about name: String) -> SwarmError {
        SwarmError(
            .unavailable,
            "cannot look for volume \(name): \(describe(nodes)) did not respond. Check `swarmctl node ls`, and try "
                + "again")
    }
}
