import Admission
import Orchestration
import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Carries out a ``VolumeCommand`` on the leader.
struct VolumeRequests {
    private var draft: StoreDraft
    private let time: Timestamp
    private let principal: Principal
    /// For the operation or the copy that the command makes.
    private let id: ObjectID

    private var store: ObjectStore { draft.store }
    private var new: NewVolumeOperation { NewVolumeOperation(id: id, cause: nil, in: store, at: time) }

    init(store: ObjectStore, time: Timestamp, principal: Principal, id: ObjectID) {
        (draft, self.time, self.principal, self.id) = (StoreDraft(store, maximumActions: .max), time, principal, id)
    }

    consuming func outcome(of command: VolumeCommand) throws(SwarmError) -> ([StoreAction], CommandReply) {
        var operation: VolumeOperation?
        do throws(SwarmError) {
            operation = try perform(command)
            operation?.noteRequester(principal)
            if let move = operation, move.action == .move, let wait = MoveTurns(in: store).wait(of: move) {
                throw wait.refusal
            }
        } catch {
            throw command.subject.map { SwarmError(error.code, "cannot \($0): \(error.message)") } ?? error
        }
        if let operation { BackupPacing.begin(operation, isByOperator: principal.role >= .operator, in: &draft) }
        return (draft.actions, operation.map { .operation($0.id) } ?? .done)
    }

    private mutating func perform(_ command: VolumeCommand) throws(SwarmError) -> VolumeOperation? {
        switch command {
        case .move(let name, let node):
            let group: VolumeGroup = try group(of: try record(name))
            try requireSuitable(node, for: group)
            return try new.move(group, to: node)
        case .backup(let name, let target, let mode, let command, let usesStaging):
            var backup: VolumeOperation = try backup(try record(name), target: target, mode: mode, command: command)
            if let usesStaging { backup.backup?.usesStaging = usesStaging }
            return backup
        case .restoreAll(let parts, let stack): return try restore(parts, of: stack)
        case .verify(let source, let node, let command, let timeout):
            return try verification(of: source, on: node, command: command, timeout: timeout)
        case .confirmRetention(let name):
            for change in ShorterRetention.all(of: try record(name), in: store) { change.confirm(in: &draft) }
            for change in FasterSchedule.all(of: try record(name), in: store) { change.confirm(in: &draft) }
        case .noteCandidates(let name, let nodes, let stack):
            guard store.volumes[name] == nil else { break }
            try requireRoom(for: name)
            var volume = TrackedVolume(name: name, stack: stack, copy: VolumeCopy(id: id), origin: .existing)
            volume.candidateNodes = Array(nodes.prefix(TrackedVolume.maximumListLength))
            draft.put(volume)
        case .restore(let name, let source, let node, let stack): return try restore(name, source, node, stack)
        case .startEmpty(let name, let node): try replace(try record(name), with: .empty, on: node)
        case .adopt(let name, let node, _) where store.volumes[name] != nil:
            try replace(try record(name), with: .existing, on: node)
        case .adopt(let name, let node, let stack), .track(let name, let node, let stack):
            try track(name, on: node, stack: stack)
        case .noteMounted(let volume): draft.note(volume, id: id)
        case .cancel(let id): try cancel(id)
        case .setLossPolicy(let policy):
            guard var cluster = store.cluster else { throw SwarmError(.notFound, "cluster default not found") }
            cluster.volumeOnLoss = policy
            draft.put(.cluster(cluster))
        case .report(let node, let report): VolumeReportIntake(report, from: node, at: time).apply(to: &draft)
        }
        return nil
    }

    private func backup(
        _ volume: TrackedVolume, target: String?, mode: BackupMode?, command: String?
    ) throws(SwarmError) -> VolumeOperation {
        let group: VolumeGroup = try group(of: volume)
        let service: Service? = writer(of: volume.name, at: target)?.service
        let options: ServiceOptions = service?.spec.options ?? ServiceOptions(labels: nil)
        let all: [String] = store.resources(ofKind: BackupTarget.kind).map(\.spec.name)
        let usual: String? = all.count == 1 ? all.first : all.first { $0 == volume.lastGoodBackup?.target }
        guard let name = target ?? options.backupTarget ?? usual else {
            let remedy: String = all.isEmpty ? "Add one with `swarmctl volume target add`" : "Name one with --target"
            throw SwarmError(.invalidArgument, "it has no backup target. \(remedy)")
        }
        var settings = VolumeBackupSettings(target: name, service: service, isScheduled: false)
        settings.mode = mode ?? (command == nil ? settings.mode : .command)
        settings.command = settings.mode == .command ? command ?? settings.command : nil
        guard command == nil || settings.mode == .command else {
            throw SwarmError(.invalidArgument, "a command runs only in the mode command")
        }
        let bytes: Int = settings.command?.utf8.count ?? 0
        guard settings.mode != .command || (1...4096).contains(bytes) && service != nil else {
            throw SwarmError(
                .invalidArgument, "the mode command needs a service that writes to it, and --command of 1 to 4096 bytes"
            )
        }
        if command != nil, let service {
            try EntryCheck(store: store, principal: principal).requireCommand(in: service, isVerification: false)
        }
        // A backup that stops tasks waits for its turn, and one that pauses them begins at once.
        for task in settings.mode == .pause ? group.tasks : [] {
            let answer = DisruptionBudget.answer(
                toStop: task, for: .backupPause(isRequested: true), in: store, at: time)
            guard let subject = answer.subject else { continue }
            throw SwarmError(
                .conflict,
                "a pause of task \(task.displayName) has to wait for \(subject). Try again later, or use --mode stop, "
                    + "which waits")
        }
        return try new.backup(volume, in: group, settings)
    }

    /// The service whose settings apply to a request. One with a schedule comes first, because it thins no request.
    private func writer(of name: String, at target: String?) -> (service: Service, slot: Int)? {
        func rank(_ spec: ServiceSpec) -> (Int, Int, Int, String) {
            let own: String? = spec.options.backupTarget?.lowercased()
            let fit: Int = own == nil ? 2 : own == target?.lowercased() ? 0 : 1
            return (fit, spec.options.backupSchedule == nil ? 1 : 0, spec.isJob ? 1 : 0, spec.name)
        }
        let writers: [(service: Service, slot: Int)] = store.followers(ofVolume: name).filter(\.mount.isWritable)
            .compactMap { user in store.services[user.service].map { ($0, user.slot ?? 1) } }
        return writers.min { rank($0.service.spec) < rank($1.service.spec) }
    }

    private func verification(
        of source: VolumeOperation.Restore, on node: ObjectID?, command: String?, timeout: Int64?
    ) throws(SwarmError) -> VolumeOperation {
        _ = try group(of: try record(source.volume))
        guard let (service, slot) = writer(of: source.volume, at: source.target) else {
            throw SwarmError(.conflict, "no service writes to it, so there is no image to start. Deploy its service")
        }
        if command != nil {
            try EntryCheck(store: store, principal: principal).requireCommand(in: service, isVerification: true)
        }
        var settings = VolumeVerification(of: service, slot: slot)
        settings.command = command ?? settings.command
        settings.timeoutNanoseconds = timeout ?? settings.timeoutNanoseconds
        guard (1...4096).contains(command?.utf8.count ?? 1),
            VolumeVerification.timeouts.contains(.nanoseconds(settings.timeoutNanoseconds))
        else { throw SwarmError(.invalidArgument, "--command has 1 to 4096 bytes, and --timeout is 1s to 24h") }
        return try new.verification(of: source, settings, on: node)
    }

    /// Returns the first operation of the batch.
    private mutating func restore(_ parts: [VolumeCommand.Part], of stack: String) throws(SwarmError)
        -> VolumeOperation?
    {
        guard parts.count <= VolumeOperation.maximumBatchSize else {
            throw SwarmError(
                .invalidArgument,
                "it has more than \(VolumeOperation.maximumBatchSize) volumes. Restore them one by one")
        }
        for (index, part) in parts.enumerated() {
            do throws(SwarmError) {
                var operation: VolumeOperation = try restore(part.source.volume, part.source, part.node, stack)
                (operation.id, operation.batch) = (VolumeCommand.Part.id(at: index, in: id), id)
                operation.noteRequester(principal)
                draft.put(operation)
            } catch { throw SwarmError(error.code, "volume \(part.source.volume): \(error.message)") }
        }
        return store.volumes.operation(id: id)
    }

    private mutating func restore(
        _ name: String, _ source: VolumeOperation.Restore, _ asked: ObjectID?, _ savedStack: String?
    ) throws(SwarmError) -> VolumeOperation {
        try TrackedVolume.checkName(name)
        guard principal.covers(stack: savedStack) else { throw Self.unknown }
        let volume: TrackedVolume? = store.volumes[name] == nil ? nil : try record(name)
        let stack: String? = volume == nil ? try stack(ofNew: name, like: savedStack) : volume?.stack
        let group: VolumeGroup = if let volume { try group(of: volume) } else { VolumeGroup(of: [], in: store) }
        let home: ObjectID? = (volume ?? store.volumes[source.volume])?.node
        let isHomeReady: Bool = store.nodes[home ?? ""]?.status.state == "ready"
        let targets = MoveTargets(of: store, at: time)
        guard let node = asked ?? (isHomeReady ? home : targets.best(for: group, excluding: [])) else {
            throw SwarmError(.conflict, "no node is ready that suits its services. See `swarmctl node ls`")
        }
        // In place, the tasks come back to where they were.
        if node != home || !isHomeReady { try requireSuitable(node, for: group) }
        // It may be waiting for a dead node's lock, and would save the data that is to be replaced.
        if let backup = store.volumes.activeOperation(on: name), backup.action == .backup, !backup.isRequested {
            draft.finish(backup, error: "it gave way to a restore", at: time)
        }
        return try new.restore(name, from: source, on: node, stack: stack)
    }

    /// The former copy is set aside once its node learns of the new one.
    private mutating func replace(
        _ volume: TrackedVolume, with origin: VolumeOrigin, on node: ObjectID?
    ) throws(SwarmError) {
        try new.requireIdle([volume.name])
        let group: VolumeGroup = try group(of: volume)
        let holders: [SwarmTask] = VolumeWriters(store).claiming(volume.name, on: volume.node ?? "")
        if let task = holders.first(where: { store.nodes[$0.nodeID ?? ""]?.status.state == "ready" }) {
            throw SwarmError(
                .conflict, "task \(task.displayName) uses it on \(volume.hostname). Scale its service to 0 first")
        }
        if let node { try requireSuitable(node, for: group) }
        guard node != nil || !group.members.isEmpty || store.nodes.contains(volume.node ?? "") else {
            return draft.removeVolume(volume.name)
        }
        var volume: TrackedVolume = volume
        volume.replaceCopy(
            with: volume.copy.successor(id: id), origin: origin, on: store.nodes[node ?? ""],
            hasData: origin == .existing)
        volume.movedCopies = []
        if origin == .existing { volume.isBehind = nil }
        draft.put(volume)
    }

    private mutating func track(_ name: String, on id: ObjectID, stack: String?) throws(SwarmError) {
        guard store.volumes[name] == nil else { return }
        try TrackedVolume.checkName(name)
        try new.requireIdle([name])
        guard principal.covers(stack: stack) else { throw Self.unknown }
        guard let node = store.nodes[id] else { throw SwarmError(.notFound, "node \(id) not found") }
        try requireRoom(for: name)
        var volume = TrackedVolume(name: name, stack: stack, copy: VolumeCopy(id: self.id), origin: .existing)
        volume.replaceCopy(with: volume.copy, origin: .existing, on: node, hasData: true)
        draft.put(volume)
    }

    private mutating func cancel(_ id: ObjectID) throws(SwarmError) {
        guard var operation = store.volumes.operation(id: id), principal.covers(stack: operation.stack) else {
            throw SwarmError(.notFound, "operation \(id) not found")
        }
        guard operation.isActive else { throw SwarmError(.conflict, "the \(operation.action.noun) has ended") }
        operation.result = VolumeStepResult(error: "cancelled by \(principal)")
        draft.put(operation)
    }

    // MARK: Checks

    private static let unknown = SwarmError(.notFound, "the swarm has no record of it. See `swarmctl volume status`")
    private static let perNode = SwarmError(
        .conflict,
        "its service is spread over the nodes, each of which has its own copy. Put {{.Task.Slot}} into its name")

    private func record(_ name: String) throws(SwarmError) -> TrackedVolume {
        guard let volume = store.volumes[name], principal.covers(stack: volume.stack) else { throw Self.unknown }
        guard !store.volumes.isPerNode(name) else { throw Self.perNode }
        guard !volume.isExternal else {
            throw SwarmError(.conflict, "it is a mount or a plugin's volume, whose data is not on \(volume.hostname)")
        }
        return volume
    }

    /// What happens to a volume also happens to the tasks that share it.
    private func group(of volume: TrackedVolume) throws(SwarmError) -> VolumeGroup {
        let group = VolumeGroup(of: [volume.name], in: store)
        let stacks: [String?] =
            group.volumes.map(\.stack) + group.members.map { $0.service.spec.labels?[StackLabel.namespace] }
        guard stacks.allSatisfy(principal.covers(stack:)) else {
            throw SwarmError(.permissionDenied, "it is shared with a stack that \(principal) may not change")
        }
        return group
    }

    /// A new volume belongs to the stack that its name begins with.
    private func stack(ofNew name: String, like savedStack: String?) throws(SwarmError) -> String? {
        let users: [String?] = store.volumes.users(of: name).map {
            store.services[$0.service]?.spec.labels?[StackLabel.namespace]
        }
        let known: [String] = (users + [savedStack]).compactMap(\.self) + (principal.stacks ?? [])
        let stack: String? = known.first { name.hasPrefix($0 + "_") }
        guard (users + [stack]).allSatisfy(principal.covers(stack:)) else {
            throw SwarmError(.permissionDenied, "\(principal) needs a name that begins with one of its stacks and _")
        }
        if principal.stacks != nil, KnownStacks(store).containsOwner(of: name, longerThan: stack?.utf8.count ?? 0) {
            throw SwarmError(.permissionDenied, "that name begins with the name of another stack. Choose another one")
        }
        try requireRoom(for: name)
        return stack
    }

    private func requireRoom(for name: String) throws(SwarmError) {
        guard !store.volumes.isPerNode(name) else { throw Self.perNode }
        guard store.volumes.count >= TrackedVolume.maximumCount else { return }
        throw SwarmError(.conflict, "a swarm tracks at most \(TrackedVolume.maximumCount) volumes. Remove unused ones")
    }

    private func requireSuitable(_ id: ObjectID, for group: VolumeGroup) throws(SwarmError) {
        guard let node = store.nodes[id] else { throw SwarmError(.notFound, "node \(id) not found") }
        guard let obstacle = MoveTargets(of: store, at: time).obstacle(for: group, on: id) else { return }
        throw SwarmError(.conflict, "node \(node.displayName) does not suit: \(obstacle)")
    }
}

extension VolumeCommand {
    /// Completes "cannot …".
    fileprivate var subject: String? {
        switch self {
        case .move(let name, _): "move volume \(name)"
        case .backup(let name, _, _, _, _): "back up volume \(name)"
        case .restoreAll(_, let stack): "restore stack \(stack)"
        case .verify(let source, _, _, _): "verify volume \(source.volume)"
        case .confirmRetention(let name): "confirm the retention of volume \(name)"
        case .restore(let name, _, _, _): "restore volume \(name)"
        case .startEmpty(let name, _): "give up volume \(name)"
        case .adopt(let name, _, _), .track(let name, _, _): "use volume \(name)"
        case .cancel, .noteCandidates, .noteMounted, .setLossPolicy, .report: nil
        }
    }
}
