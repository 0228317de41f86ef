import APITypes
import Orchestration
import Orchestration
import Scheduling
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Joins the swarm's records with the nodes' answers, as one caller may see them.
struct VolumeStatusJoin {
    private static let hiddenText: String = "not shown, because the volume shares tasks with another stack"

    private let scope: VolumeScope
    private let answers: NodeInventories
    private let volumes: [String: [NodeInventories.OnNode<VolumeInventory.Volume>]]
    private let oldCopies: [String: [NodeInventories.OnNode<VolumeInventory.OldCopy>]]
    private let moves: MoveTurns
    private let facts: VolumeFacts
    /// By service and slot.
    private let foreignUsers: Memo<[String], Bool> = Memo()
    private var store: ObjectStore { scope.store }

    init(_ scope: VolumeScope, _ answers: NodeInventories) {
        (self.scope, self.answers, volumes, oldCopies) = (scope, answers, answers.volumes, answers.oldCopies)
        facts = VolumeFacts(scope.store)
        moves = MoveTurns(in: scope.store)
    }

    /// Without a name: each volume that has a record, an old copy or an operation, or that a service names.
    func list(name: String? = nil, withMounts: Bool = true) -> VolumeStatusList {
        var list = VolumeStatusList()
        let others: [String: [(verdict: MountVerdict, service: Service)]] = withMounts ? untrackableMounts : [:]
        list.volumes = (name.map { [$0] } ?? Set(allNames).union(others.keys).sorted()).compactMap { name in
            let known: VolumeStatus? = self.status(of: name)
            guard withMounts, known != nil || others[name] != nil else { return known }
            var status: VolumeStatus = known ?? VolumeStatus(name: name, state: .external)
            let verdicts: [MountVerdict] = status.users.flatMap { user in
                store.services[user.serviceID].map { MountJudge($0, facts).verdicts(ofVolume: name) } ?? []
            }
            status.mounts = verdicts + (others[name] ?? []).map(\.verdict)
            if known == nil { status.stack = others[name]?.first?.service.spec.labels?[StackLabel.namespace] }
            return status
        }
        list.silentNodes = answers.silent.map(scope.hostname).sorted()
        return list
    }

    /// The mounts of volumes that have driver options or a plugin, by name.
    private var untrackableMounts: [String: [(verdict: MountVerdict, service: Service)]] {
        var found: [String: [(verdict: MountVerdict, service: Service)]] = [:]
        for service in store.services.sorted where scope.includes(service: service.id) {
            let plain: Set<String> = Set(store.volumes.mounts(of: service.id).filter { $0.sidecar == nil }.map(\.path))
            guard service.spec.taskTemplate.containerSpec?.mounts?.count ?? 0 > plain.count else { continue }
            for verdict in MountJudge(service, facts).verdicts() where verdict.kind == .volume {
                guard !plain.contains(verdict.path), TrackedVolume.isValidName(verdict.source) else { continue }
                found[verdict.source, default: []].append((verdict, service))
            }
        }
        return found
    }

    private var allNames: [String] {
        var names: Set<String> = Set(store.volumes.all.map(\.name) + store.volumes.activeOperations.flatMap(\.names))
        names.formUnion(oldCopies.keys)
        names.formUnion(volumes.keys)
        store.services.forEach { service in
            names.formUnion(store.volumes.mounts(of: service.id).filter { !$0.isPerSlot }.map { $0.name(inSlot: 1) })
        }
        return names.sorted()
    }

    /// Nil if the caller sees nothing under the name.
    private func status(of name: String) -> VolumeStatus? {
        let record: TrackedVolume? = store.volumes[name]
        let active: VolumeOperation? = store.volumes.activeOperation(on: name)
        let copies = (volumes[name] ?? []).filter { scope.covers(name, reported: $0.item.stack) }
        let old = (oldCopies[name] ?? []).filter { scope.covers(name, reported: $0.item.stack) }
        var status = VolumeStatus(name: name, state: state(of: name, record, active))
        let reported: String? = (copies.map(\.item.stack) + old.map(\.item.stack)).compactMap(\.self).first
        status.stack = record.map(\.stack) ?? scope.stack(of: name, reported: reported ?? active?.stack)
        status.users = users(of: name)
        guard scope.principal.covers(stack: status.stack),
            record != nil || active != nil || !copies.isEmpty || !old.isEmpty || !status.users.isEmpty
        else { return nil }
        status.operation = active.flatMap(status(of:))
        status.verification = store.volumes.activeVerification(of: name).flatMap(status(of:))
        status.oldCopies = old.map { VolumeStatus.OldCopy($0.item, node: scope.hostname($0.node)) }
            .sorted { ($0.setAsideAt, $0.id) > ($1.setAsideAt, $1.id) }
        // What the owner of missing data has under the name is not the current copy.
        let current = copies.first { $0.node == record?.node && record?.isMissing == false }
        status.size = current?.item.bytes
        status.otherCopies = copies.filter { $0.node != current?.node }.map {
            VolumeStatus.OtherCopy($0.item, node: scope.hostname($0.node))
        }
        if let record { add(record, to: &status) }
        return status
    }

    private func add(_ record: TrackedVolume, to status: inout VolumeStatus) {
        (status.nodeID, status.generation) = (record.node, record.copy.generation)
        status.node = record.node.map { store.nodes[$0]?.displayName ?? record.hostname }
        status.onLoss =
            store.maximumBackupAge(ofVolume: record.name) != nil ? .restore : store.lossPolicy(ofVolume: record.name)
        let isShared: Bool = self.isShared(record.name)
        func shown(_ text: String) -> String { isShared ? Self.hiddenText : text }
        func backup(_ result: BackupResult) -> VolumeStatus.Backup {
            var backup = VolumeStatus.Backup(result)
            backup.error = result.error(withOutput: scope.seesOutput).map(shown)
            backup.warning = result.warning.map(shown)
            return backup
        }
        status.failedMove = record.moveFailure.map {
            .init(count: $0.count, time: $0.time, node: scope.hostname($0.target), error: shown($0.reason))
        }
        status.lastBackup = record.lastGoodBackup.map(backup)
        status.failedBackup = facts.backups.failedBackup(of: record).map(backup)
        status.lastVerification = record.lastVerification.map { .init($0, error: nil) }
        status.failedVerification = record.failedVerification.map {
            .init($0, error: $0.error(withOutput: scope.seesOutput).map(shown))
        }
        status.notes = ShorterRetention.all(of: record, in: store).map(\.text)
        status.notes? += FasterSchedule.all(of: record, in: store).map(\.text)
        if let target = VolumeHealth(of: record, facts).missingTarget, !isShared {
            status.notes?.append(
                "scheduled backups of \(record.name) fail, because there is no backup target \(target). "
                    + "Add it, or name another in the service's backup.target")
        }
        for operation in [status.operation, status.verification] {
            guard let operation, let progress = operation.progress, progress.isWaiting == true else { continue }
            status.notes?.append("the \(operation.action.noun) of \(record.name) is \(progress.activity)")
        }
        if let wait = moves.wait(of: record) { status.notes?.append("the move of \(record.name) is \(wait)") }
        if let failure = record.moveFailure, failure.rulesOut(failure.target) {
            status.notes?.append(
                "the move to \(scope.hostname(failure.target)) has stopped the tasks for nothing, and is not tried "
                    + "again. Fix the cause, and run `swarmctl volume move`")
        }
    }

    private func state(of name: String, _ record: TrackedVolume?, _ active: VolumeOperation?) -> VolumeStatus.State {
        switch active?.action {
        case .move: return .moving
        case .backup: return .backingUp
        case .restore: return .restoring
        case .verify, nil: break
        }
        if record?.isExternal == true { return .external }
        if record?.slot?.isReleased == true { return .unused }
        if store.volumes.isPerNode(name) { return .perNode }
        guard let record else { return .untracked }
        if store.isLost(record) { return record.node.map(store.isNodeDown) == true ? .lost : .missing }
        let isUsed: Bool = store.volumes.users(of: name).contains { store.services.contains($0.service) }
        return !isUsed ? .unused : record.hasData ? .ok : .new
    }

    /// Nil if the operation is another stack's.
    func status(of operation: VolumeOperation) -> VolumeOperationStatus? {
        let names: [String] = scope.names(in: operation)
        guard !names.isEmpty else { return nil }
        var status = VolumeOperationStatus(operation, node: scope.hostname(operation.node))
        (status.volumes, status.error) = (names, operation.error(withOutput: scope.seesOutput))
        if operation.isActive {
            status.progress = answers.byNode[operation.node]?.progress[operation.id].map { .init($0) }
        } else if operation.action == .backup {
            for name in names {
                let result: BackupResult? = store.volumes[name]?.backups.last { $0.startedAt == operation.startedAt }
                status.snapshots[name] = status.snapshots[name] ?? result?.snapshot
                status.warning = status.warning ?? result?.warning
            }
        }
        status.snapshots = status.snapshots.filter { names.contains($0.key) }
        if operation.action != .backup || operation.backup?.mode == .stop {
            var interrupted: Set<String> = []
            for user in names.flatMap(users(of:)) where operation.runningServices.contains(user.serviceID) {
                if operation.action == .restore, !user.isWanted, store.services[user.serviceID]?.spec.isJob == false {
                    status.warning = "\(user.name) is scaled to 0, so nothing has started on the restored data"
                }
                guard user.follows, user.isWanted, interrupted.insert(user.name).inserted else { continue }
                status.interrupted.append(user)
            }
        }
        if names.count < operation.volumes.count || names.contains(where: isShared) {
            status.cause = Self.hiddenText
            status.error = status.error.map { _ in Self.hiddenText }
            status.warning = status.warning.map { _ in Self.hiddenText }
        }
        return status
    }

    /// ``VolumeScope/isShared(_:)`` for many volumes.
    private func isShared(_ name: String) -> Bool {
        scope.principal.stacks != nil
            && store.volumes.users(of: name).contains { user in
                foreignUsers.value(for: [user.service, String(user.slot ?? 1)]) { scope.isForeign(user) }
            }
    }

    private func users(of name: String) -> [VolumeStatus.User] {
        let followers: Set<ObjectID> = Set(store.followers(ofVolume: name).map(\.service))
        var users: [VolumeStatus.User] = []
        for mount in store.volumes.users(of: name) where scope.includes(service: mount.service) {
            guard let spec = store.services[mount.service]?.spec else { continue }
            // A service may mount a volume twice. Its mounts follow each other.
            if let index = users.indices.last, users[index].serviceID == mount.service, users[index].slot == mount.slot
            {
                if mount.mount.isWritable { users[index].isReadOnly = false }
                continue
            }
            var tasks: [SwarmTask] = facts.tasks(of: mount.service, slot: mount.slot).filter {
                $0.desiredState != .remove
            }
            var user = VolumeStatus.User(service: spec.name, serviceID: mount.service, slot: mount.slot)
            user.isReadOnly = !mount.mount.isWritable
            user.follows = followers.contains((store.partner(of: spec) ?? store.parent(of: spec))?.id ?? mount.service)
            user.isWanted = !spec.isJob && (mount.slot == nil ? spec.isGlobal || spec.replicas > 0 : !tasks.isEmpty)
            user.isRunning = tasks.contains { task in
                task.status.state == .running && task.desiredState != .shutdown && !store.isNodeDown(task.nodeID ?? "")
            }
            tasks.sort { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
            let failed: [SwarmTask] = tasks.filter { task in
                task.hasFailed
                    && task.volumeClaims?.contains { $0.name == name && $0.copy == store.volumes[name]?.copy } == true
            }
            user.failures = failed.count
            // A task that waits for its restart delay has no error of its own.
            let newest: SwarmTask? = tasks.last?.status.err == nil && user.isWanted ? failed.last : tasks.last
            if !user.isRunning, let error = newest?.status.err, !error.isEmpty {
                user.error = scope.seesOutput ? error : Redaction.status(error, of: tasks.map(\.spec))
                user.reason = newest?.status.reason
            }
            users.append(user)
        }
        return users.sorted { $0.name < $1.name }
    }
}
