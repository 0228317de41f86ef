import SwarmCore
package import SwarmModel

/// Gives each mount of a service its ``MountVerdict``, from the present services and the volumes' records.
package struct MountJudge {
    private let service: Service
    private let facts: VolumeFacts
    private var store: ObjectStore { facts.store }

    /// The service must be in the store.
    package init(_ service: Service, in store: ObjectStore) { self.init(service, VolumeFacts(store)) }

    /// For one of several services, or for several questions about one.
    package init(_ service: Service, _ facts: VolumeFacts) { (self.service, self.facts) = (service, facts) }

    /// Those of the service's own mounts of one plain local volume.
    package func verdicts(ofVolume name: String) -> [MountVerdict] {
        if let own = store.volumes[name]?.slot, own.serviceID == service.id {
            return verdicts(slot: own.slot).filter { $0.path == own.path }
        }
        return store.volumes.users(of: name, in: service.id).filter { $0.mount.sidecar == nil }
            .map { withFindings(verdict(of: $0.mount, slot: $0.slot ?? 1)) }
    }

    /// Without a slot, a name with `{{.Task.Slot}}` gets the verdict of its worst slot. `imageVolumes` are those of the
    /// service's image, for a caller that knows them before a task has reported them.
    package func verdicts(slot: Int? = nil, imageVolumes: [String] = []) -> [MountVerdict] {
        let mounts: [Mount] = service.spec.taskTemplate.containerSpec?.mounts ?? []
        let own: [VolumeMount] = store.volumes.mounts(of: service.id).filter { $0.sidecar == nil }
        let ownByPath: [String: VolumeMount] = Dictionary(own.map { ($0.path, $0) }) { first, _ in first }
        let declared: [MountVerdict] = mounts.compactMap { mount in
            guard let named = ownByPath[mount.mountPoint] else { return verdict(ofUntracked: mount, slot: slot) }
            if let slot, let copy = ownCopy(of: named, slot: slot) { return verdict(of: copy, slot: slot) }
            let slots: [Int] = slot.map { [$0] } ?? (named.isPerSlot ? facts.backups.slots(of: service) : [1])
            let all: [MountVerdict] = slots.map { verdict(of: named, slot: $0) }
            var worst: MountVerdict? = MountVerdict.Backup.allCases.compactMap { state in
                all.first { $0.backup == state }
            }.first
            if named.isPerSlot, slot == nil { worst?.source = mount.source ?? "" }
            if all.contains(where: { $0.hasData == true }) { worst?.hasData = true }
            worst?.warnings = all.flatMap(\.warnings)
            return worst
        }
        let implied: Set<String> = Set((reportedImageVolumes + imageVolumes).map(ContainerPath.normalized))
        let unnamed = UnnamedMounts(of: service, facts)
        let paths: [String] = unnamed.paths(amongImageVolumes: implied)
        return (declared + paths.map { verdict(ofUnnamedAt: $0, kind: .image, slot: slot) }).map(withFindings)
    }

    /// A spread replica that has taken its copy along has it under another name.
    private func ownCopy(of mount: VolumeMount, slot: Int) -> VolumeMount? {
        store.slotVolumes(of: service, slot: slot).first { $0.slot?.namedVolume == mount.name(inSlot: slot) }
            .flatMap { record in record.slot.map { VolumeMount(record.name, of: $0) } }
    }

    private func withFindings(_ plain: MountVerdict) -> MountVerdict {
        var verdict: MountVerdict = plain
        let found: [MountFinding] = facts.findings(of: service.id, at: verdict.path).filter { finding in
            verdict.kind == .volume
                ? finding.source == verdict.source || finding.place != .volume : finding.place != .volume
        }
        let isUnnamed: Bool = verdict.kind == .image || verdict.kind == .anonymous
        let own: [MountFinding] = found.filter { ($0.place == .unnamed) == isUnnamed }
        guard verdict.holdsData else { return verdict }
        verdict.database = verdict.database ?? own.lazy.compactMap(\.database).first
        if own.contains(where: { $0.isWritten || $0.files != nil }) { verdict.hasData = true }
        return verdict
    }

    /// Those of the newest task that has had a container.
    private var reportedImageVolumes: [String] {
        var newest: SwarmTask?
        store.forEachTask(ofService: service.id) { task in
            guard task.status.startedContainer != nil else { return }
            if newest.map({ ($0.createdAt, $0.id) < (task.createdAt, task.id) }) ?? true { newest = task }
        }
        return newest?.status.imageVolumes ?? []
    }

    private func verdict(ofUnnamedAt path: String, kind: MountVerdict.Kind, slot: Int?) -> MountVerdict {
        var verdict = MountVerdict(service: service.spec.name, path: path, kind: kind, source: "")
        let unnamed = UnnamedMounts(of: service, facts)
        if let reason = unnamed.reasonToDrop(at: path) {
            verdict.fate = .lostWithTask
            verdict.fateReason = reason
            return withoutBackup(verdict, warns: false)
        }
        let records: [TrackedVolume] = unnamed.records(at: path, slot: slot)
        verdict.hasData = records.isEmpty ? nil : true
        verdict.database = records.lazy.compactMap(\.database).first
        guard !service.spec.isGlobal, let record = records.first else {
            verdict.fate = service.spec.isGlobal ? .eachNode : .followsTask
            verdict.fateReason = "each slot keeps its own once a task has written to it"
            return withoutBackup(verdict, warns: false)
        }
        verdict.source = record.name
        verdict = following(verdict, record)
        // A verdict must not change with the name that a node has chosen.
        verdict.source = ""
        if unnamed.isSplit(at: path) {
            warn(&verdict, "is split: each replica sees only its own files. To share them, mount a named volume there")
        }
        return verdict
    }

    private func verdict(ofUntracked mount: Mount, slot: Int?) -> MountVerdict {
        if mount.isUnnamedVolume, mount.readOnly != true, mount.volumeOptions?.driverConfig?.options?.isEmpty != false,
            ["", "local"].contains(mount.volumeOptions?.driverConfig?.name ?? "")
        {
            return verdict(ofUnnamedAt: mount.mountPoint, kind: .anonymous, slot: slot)
        }
        let (source, driver): (String, Driver?) = (mount.source ?? "", mount.volumeOptions?.driverConfig)
        let isMemory: Bool = mount.type == "tmpfs" || driver?.options?["type"] == "tmpfs"
        let kind: MountVerdict.Kind =
            isMemory ? .tmpfs : mount.type == "bind" ? .bind : source.isEmpty ? .anonymous : .volume
        var verdict = MountVerdict(service: service.spec.name, path: mount.mountPoint, kind: kind, source: source)
        verdict.holdsData = mount.outlivesTask ? WritableStorage(mount) != nil : !isMemory && mount.readOnly != true
        if !mount.outlivesTask {
            (verdict.fate, verdict.fateReason) = (.lostWithTask, isMemory ? "it is memory" : "each task has its own")
        } else if let home = store.home(of: service, slot: slot ?? 1), home.has(mount) {
            verdict.fateReason = "it is a folder of \(home.hostname), where the task stays"
            verdict.boundNode = home.hostname
            verdict.hasData = true
        } else if facts.findings(of: service.id, at: mount.mountPoint).contains(where: { $0.place == .server }),
            kind == .bind
        {
            verdict.fate = .shared
            verdict.fateReason = "a file server keeps it"
        } else if kind == .bind {
            verdict.fateReason = "it is a bind mount"
        } else if !mount.isLocalVolume {
            let isPlugin: Bool = !["", "local"].contains(driver?.name ?? "")
            verdict.fate = .shared
            verdict.fateReason = isPlugin ? "the plugin \(driver?.name ?? "") keeps it" : "a file server keeps it"
        } else {
            let hasOptions: Bool = driver?.options?.isEmpty == false
            verdict.fateReason = hasOptions ? "it has driver options" : "its name depends on the node"
        }
        return withoutBackup(verdict)
    }

    private func verdict(of mount: VolumeMount, slot: Int) -> MountVerdict {
        let name: String = mount.name(inSlot: slot)
        let record: TrackedVolume? = store.volumes[name]
        var verdict = MountVerdict(service: service.spec.name, path: mount.path, kind: .volume, source: name)
        verdict.holdsData = mount.isWritable
        verdict.hasData = record?.hasData == true ? true : nil
        verdict.database = record?.database
        let isTracked: Bool = record != nil || facts.hasWriter(name) && hasRoomForRecord
        if let record, record.isExternal {
            verdict.fate = record.isShared == true ? .shared : .eachNode
            verdict.fateReason =
                record.isShared == true
                ? "a plugin or a file server keeps it" : "it is a mount or a link on \(record.hostname)"
        } else if mount.namedVolume == nil, !service.spec.isSidecar, store.hasMemberCopies(of: name) {
            verdict.fateReason = "the members of a cluster have copies under names of their own"
            warn(&verdict, "has none of the cluster's data. Mount a member's copy, such as \(name).1")
        } else if service.spec.isSidecar {
            return verdictForSidecar(verdict, mount, isTracked: isTracked)
        } else if !mount.hasOneSlot || store.volumes.isPerNode(name) {
            let setting: String? = service.spec.settingForSpreading
            verdict.fateReason = setting.map { "\($0) spreads its tasks" } ?? "its tasks are spread over the nodes"
            let nodes: [String] = facts.nodes(sharing: name)
            if nodes.count > 1, !mount.isPerSlot {
                warn(
                    &verdict,
                    "is split: the tasks on \(nodes.prefix(10).joined(separator: ", ")) each see their own node's "
                        + "files. To share one copy, let none of its services be spread, or use NFS")
            }
        } else if let record, store.isSeparate(service, from: record) || store.isKeptApart(service, from: record) {
            verdict.fateReason = "the tracked volume of that name is on \(record.hostname)"
            warn(
                &verdict,
                "has its data on \(record.hostname), and this service gets its own node's volume of that name, which "
                    + "the swarm does not track. Rename it, or change the constraints")
        } else if !store.follows(service, volume: name) {
            verdict.fateReason = "the name is another stack's"
        } else if !isTracked {
            verdict.fateReason = hasRoomForRecord ? "no service writes to it" : "the swarm tracks no further volumes"
        } else {
            return following(verdict, record)
        }
        return withoutBackup(verdict)
    }

    private func verdictForSidecar(_ plain: MountVerdict, _ mount: VolumeMount, isTracked: Bool) -> MountVerdict {
        var verdict: MountVerdict = plain
        let record: TrackedVolume? = store.volumes[verdict.source]
        let partner: Service? = store.partner(of: service.spec)
        let followers: [VolumeIndex.User] = facts.backups.followers(ofVolume: verdict.source)
        if let record, record.hasData, followers.allSatisfy({ $0.mount.sidecar == service.id }),
            !record.services.contains(partner?.spec.name ?? ""),
            !store.hasSidecar(on: record.name, apartFrom: partner?.id)
        {
            warn(&verdict, "has its data on \(record.hostname), and the sidecar waits on any other node")
        }
        if isTracked, let partner, store.follows(partner, volume: verdict.source) {
            if mount.isWritable, waitsOnlyForSidecars(partner) {
                warn(
                    &verdict,
                    "keeps \(partner.spec.name) from starting elsewhere if its node is lost. Set volume.on-loss on "
                        + "that service: start-empty for a cache, or else wait")
            }
            return following(verdict, record)
        }
        verdict.fateReason = "the sidecar's partner does not track it"
        guard mount.isWritable, let partner, !partner.spec.isGlobal,
            mount.held(by: partner, for: "") == nil || store.volumes.isPerNode(verdict.source)
        else { return withoutBackup(verdict) }
        verdict.fateReason = "several tasks use the name"
        if facts.nodes(suiting: partner).count > 1 {
            warn(
                &verdict,
                "stays behind if a task of \(partner.spec.name) changes its node. Give each task a name of its own, as "
                    + "with {{.Task.Slot}}, or constrain that service to one node")
        }
        return withoutBackup(verdict)
    }

    /// Whether the service would fail over but for its sidecars' volumes, and nobody has chosen that.
    private func waitsOnlyForSidecars(_ partner: Service) -> Bool {
        partner.spec.options.volumeOnLoss == nil && !partner.spec.options.placementSticky
            && store.lossPolicy(of: partner) == .wait
            && store.volumes.mounts(of: partner.id).first?.sidecar != nil
            && facts.nodes(suiting: partner).count > 1
    }

    private var hasRoomForRecord: Bool { store.volumes.count < TrackedVolume.maximumCount }

    private func following(_ plain: MountVerdict, _ record: TrackedVolume?) -> MountVerdict {
        var verdict: MountVerdict = plain
        let waits: Bool = facts.lossPolicy(ofVolume: verdict.source) == .wait
        verdict.fate = .followsTask
        verdict.fateReason = waits ? "the swarm moves it" : "the swarm moves it, but starts empty if its node is lost"
        if !waits, service.spec.options.hasPrimaryProbe { verdict.fateReason += " while another member is the primary" }
        if facts.maximumBackupAge(ofVolume: verdict.source) != nil {
            verdict.fateReason = "the swarm moves it, and restores a backup if its node is lost"
        } else if service.spec.options.volumeOnLoss == .restore {
            warn(&verdict, "is not restored automatically: all services that write to it need volume.on-loss=restore")
        }
        if let record, let found = record.candidateNodes, !found.isEmpty {
            let usable: Int = store.candidates(for: record, suiting: service).count
            let nodes: String = found.compactMap { store.nodes[$0]?.displayName }.sorted().joined(separator: ", ")
            let effect: String =
                usable == 0
                ? "which the constraints rule out, so the task starts on an empty one"
                : waits
                    ? "so the task waits until you choose with `swarmctl volume adopt --node NODE \(record.name)`"
                    : "and the task starts on any one of them"
            if usable != 1 { warn(&verdict, "has data on \(nodes), \(effect)") }
        }
        let schedules: [Service] = facts.backups.schedules(saving: verdict.source)
        guard let saver = schedules.first(where: { $0.id == service.id }) ?? schedules.first,
            let target = saver.spec.options.backupTarget
        else { return withoutSchedule(verdict, record) }
        let last: BackupResult? = record.map(facts.backups.withSharedResults)?.backups(at: target).last
        if store.resource(ofKind: BackupTarget.kind, named: target) == nil {
            (verdict.backup, verdict.backupReason) = (.failing, "there is no backup target \(target)")
        } else if last?.error != nil {
            (verdict.backup, verdict.backupReason) = (.failing, "the last attempt at \(target) failed")
        } else {
            verdict.backup = last == nil ? .pending : .scheduled
            verdict.backupReason =
                "\(saver.id == service.id ? saver.spec.options.backupSchedule ?? "" : "by another service") to "
                + "\(target)" + (saver.spec.options.hasPrimaryProbe ? ", from the primary" : "")
        }
        return verdict
    }

    private func withoutSchedule(_ plain: MountVerdict, _ record: TrackedVolume?) -> MountVerdict {
        var verdict: MountVerdict = plain
        if service.spec.options.backupSchedule != nil, verdict.holdsData {
            let isDump: Bool = service.spec.options.effectiveBackupMode == .command
            verdict.backup = .leftOut
            verdict.backupReason = isDump ? "only the output of backup.command is saved" : "its slot has no task"
            warn(&verdict, "is not backed up by backup.schedule: \(verdict.backupReason)")
        } else if let last = record?.lastGoodBackup {
            (verdict.backup, verdict.backupReason) = (.onRequest, "to \(last.target), only on request")
        } else {
            verdict.backupReason = "no backup.schedule"
        }
        return verdict
    }

    private func withoutBackup(_ plain: MountVerdict, warns: Bool = true) -> MountVerdict {
        var verdict: MountVerdict = plain
        verdict.backupReason = verdict.holdsData ? "the swarm does not track it" : "the task keeps no data there"
        guard warns, verdict.holdsData, service.spec.options.backupSchedule != nil else { return verdict }
        verdict.backup = .leftOut
        warn(
            &verdict,
            "is not backed up by backup.schedule, because \(verdict.fateReason). Use a plain named volume that "
                + "the swarm tracks, or back it up by other means")
        return verdict
    }

    private func warn(_ verdict: inout MountVerdict, _ text: String) {
        verdict.warnings.append("service \(verdict.service): \(verdict.subject) \(text)")
    }
}
