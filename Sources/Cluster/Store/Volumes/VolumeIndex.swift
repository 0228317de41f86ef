import HashTreeCollections
import SwarmCore
package import SwarmModel

/// The store's volume records and operations in decoded form, and which services mount which volumes.
package struct VolumeIndex: Sendable {
    /// A service's mount of one volume.
    package struct User: Sendable {
        package let service: ObjectID
        package let mount: VolumeMount
        /// Nil unless the name is per slot.
        package let slot: Int?
    }

    /// With more mounts of one name than this, a change that asks nothing of the other services does not have them
    /// planned again. Otherwise a stack would cost the square of its size.
    private static let maximumWokenUsers: Int = 8

    private var records: TreeDictionary<String, TrackedVolume> = [:]
    private var operationsByID: TreeDictionary<ObjectID, VolumeOperation> = [:]
    /// The active operation of each volume.
    private var operationIDs: TreeDictionary<String, ObjectID> = [:]
    private var verificationIDs: Set<ObjectID> = []
    private var namesByNode = MultiIndex()
    /// By the services whose backups the records list.
    private var namesBySeries = MultiIndex()
    private var mountIndex = MountIndex()
    /// By service, its mounts in the order of their names. A plan asks for that order many times.
    fileprivate var sortedMounts: TreeDictionary<ObjectID, [VolumeMount]> = [:]
    /// The IDs of the services with a `primary.*` probe, and of the records of their last primaries.
    private var primariesByStack = MultiIndex()
    /// The volumes of the services with `volume.single-writer`.
    package private(set) var singleWriters: SingleWriterIndex = .init()
    package private(set) var survey: VolumeSurvey?
    package private(set) var slots = SlotVolumeIndex()
    package private(set) var folders = FolderIndex()

    package subscript(name: String) -> TrackedVolume? { records[name] }
    package var count: Int { records.count }
    /// By name.
    package var all: [TrackedVolume] { records.values.sorted { $0.name < $1.name } }
    package func owned(by node: ObjectID) -> [TrackedVolume] { namesByNode[node].compactMap { records[$0] } }
    /// By name.
    package func withBackups(of service: String) -> [TrackedVolume] {
        namesBySeries[service].compactMap { records[$0] }
    }

    /// Whether the stack has a service with a `primary.*` probe. A record says so too, because the services of a stack
    /// are removed and created one by one.
    func hasPrimary(inStack stack: String) -> Bool { !primariesByStack.unordered(stack).isEmpty }

    mutating func notePrimary(_ service: Service, exists: Bool) {
        guard let stack = service.spec.labels?[StackLabel.namespace], service.spec.options.hasPrimaryProbe else {
            return
        }
        if exists {
            primariesByStack.insert(service.id, under: stack)
        } else {
            primariesByStack.remove(service.id, under: stack)
        }
    }

    /// The volumes that no service names, and whose records say nothing about data.
    package var disposableNames: [String] {
        records.values.filter { $0.isExternal || !$0.hasData && $0.copy.generation == 1 }.map(\.name)
            .filter { users(of: $0).isEmpty && operationIDs[$0] == nil }.sorted()
    }

    /// Finished ones too, oldest first.
    package var operations: [VolumeOperation] {
        operationsByID.values.sorted { ($0.startedAt, $0.id) < ($1.startedAt, $1.id) }
    }
    package var activeVerifications: [VolumeOperation] { verificationIDs.sorted().compactMap(operation(id:)) }
    package func activeVerification(of name: String) -> VolumeOperation? {
        activeVerifications.first { $0.names.contains(name) }
    }
    /// Without verifications, which hold nothing up.
    package var activeOperations: [VolumeOperation] { Set(operationIDs.values).sorted().compactMap(operation(id:)) }
    package func operation(id: ObjectID) -> VolumeOperation? { operationsByID[id] }
    package func activeOperation(on name: String) -> VolumeOperation? { operationIDs[name].flatMap(operation(id:)) }

    /// Of the service's present version, followed by those that it holds for its sidecars.
    package func mounts(of service: ObjectID) -> [VolumeMount] { mountIndex.mounts(of: service) }

    /// Every service that names the volume, in the order of their IDs, whether or not it follows the record.
    package func users(of name: String) -> [User] {
        guard let slot = records[name]?.slot, !slot.isReleased else { return mountIndex.users(of: name) }
        let owner = User(service: slot.serviceID, mount: VolumeMount(name, of: slot), slot: slot.slot)
        return (mountIndex.users(of: name) + [owner]).sorted { $0.service < $1.service }
    }

    /// Those of one service.
    package func users(of name: String, in service: ObjectID) -> [User] { mountIndex.users(of: name, in: service) }

    /// The service's slot that uses the name; nil unless the name is per slot.
    func slot(using name: String, in service: ObjectID) -> Int? {
        records[name]?.slot?.slot ?? mountIndex.firstUser(of: name, in: service) { _ in true }?.slot
    }

    /// Whether only one slot of the service uses the name.
    fileprivate func hasOneSlot(using name: String, in service: ObjectID) -> Bool {
        records[name]?.slot?.serviceID == service
            || mountIndex.firstUser(of: name, in: service, where: \.hasOneSlot) != nil
    }

    /// Whether several slots of a service write to the name, each on its node's copy.
    package func hasSeveralWriters(_ name: String) -> Bool {
        let all: [User] = users(of: name)
        let sidecars: Set<ObjectID> = Set(all.compactMap(\.mount.sidecar))
        return all.contains { user in
            user.mount.isWritable && !user.mount.hasOneSlot && !user.mount.isOneOff && !sidecars.contains(user.service)
        }
    }

    /// Whether only such services write to it. No record applies then. Beside a single writer they are bystanders,
    /// because a log shipper or a parallel job must not take a database's protection away.
    ///
    /// The same holds for a name that only the sidecars of several services write to: nothing keeps those together.
    package func isPerNode(_ name: String) -> Bool {
        if records[name]?.slot?.slot == SlotMount.onEachNode { return true }
        let writers: MountIndex.Writers = mountIndex.writers(of: name)
        return writers.single.isEmpty ? writers.exist : !writers.haveOwnMount && writers.single.count > 1
    }

    /// Returns the services whose plans the change may affect.
    mutating func replace(_ old: CustomResource?, with new: CustomResource?) -> [ObjectID] {
        var names: [String] = []
        switch (new ?? old)?.spec.kind {
        case TrackedVolume.kind:
            let former: TrackedVolume? = try? old?.spec.payload(as: TrackedVolume.self)
            if let record = former {
                for state in record.series ?? [] { namesBySeries.remove(record.name, under: state.series.service) }
                records[record.name] = nil
                slots.remove(record)
                namesByNode.remove(record.name, under: record.node ?? "")
                if record.primarySince != nil { primariesByStack.remove(old?.id ?? "", under: record.stack ?? "") }
                names = [record.name]
            }
            if let record = try? new?.spec.payload(as: TrackedVolume.self) {
                records[record.name] = record
                slots.insert(record)
                namesByNode.insert(record.name, under: record.node ?? "")
                if record.primarySince != nil { primariesByStack.insert(new?.id ?? "", under: record.stack ?? "") }
                for state in record.series ?? [] { namesBySeries.insert(record.name, under: state.series.service) }
                names = former?.gainsOnlyUser(in: record) == true && isCrowded(record.name) ? [] : [record.name]
            }
            if let owner = former?.slot?.serviceID { return [owner] + names.flatMap { users(of: $0).map(\.service) } }
        case FolderHomes.kind:
            folders.replace(
                try? old?.spec.payload(as: FolderHomes.self), with: try? new?.spec.payload(as: FolderHomes.self))
        case VolumeOperation.kind:
            if let former = operationsByID.removeValue(forKey: old?.id ?? ""), former.isActive {
                for name in former.names where operationIDs[name] == former.id { operationIDs[name] = nil }
                verificationIDs.remove(former.id)
                names = former.names
            }
            guard let operation = try? new?.spec.payload(as: VolumeOperation.self) else { break }
            operationsByID[operation.id] = operation
            guard operation.isActive else { break }
            if operation.action == .verify { verificationIDs.insert(operation.id) }
            for name in operation.names where operation.action != .verify { operationIDs[name] = operation.id }
            names = operation.names
        case VolumeSurvey.kind:
            survey = try? new?.spec.payload(as: VolumeSurvey.self)
            return survey == nil ? mountIndex.services : []
        default: break
        }
        return names.flatMap { users(of: $0).map(\.service) }
    }

    /// `new` is nil if the service has been removed. Returns the other services whose plans the change may affect.
    mutating func replace(service id: ObjectID, with new: Service?, was old: Service?) -> [ObjectID] {
        singleWriters.replace(id, with: new)
        // A further user can only hold a move or a loss up, and its own plan asks for what it needs.
        let asksNothing: Bool = new.map { old?.sharesVolumes(like: $0) ?? true } ?? false
        return replace(mountsOf: id, with: new.map { VolumeMount.all(of: $0) } ?? [], asksNothing: asksNothing)
    }

    /// Returns the other services whose plans the change may affect.
    mutating func replace(mountsOf id: ObjectID, with new: [VolumeMount], asksNothing: Bool = false) -> [ObjectID] {
        let names: [String] = Array(Set((mounts(of: id) + new).map { $0.name(inSlot: 1) }))
        let werePerNode: [Bool] = names.map { isPerNode($0) }
        if new != mounts(of: id) {
            sortedMounts[id] = new.isEmpty ? nil : new.sorted { $0.parts.lexicographicallyPrecedes($1.parts) }
        }
        mountIndex.replace(mountsOf: id, with: new)
        var others: Set<ObjectID> = []
        for (name, wasPerNode) in zip(names, werePerNode) {
            if asksNothing, isCrowded(name), isPerNode(name) == wasPerNode { continue }
            for user in users(of: name) where user.service != id { others.insert(user.service) }
        }
        return others.sorted()
    }

    private func isCrowded(_ name: String) -> Bool { users(of: name).count > Self.maximumWokenUsers }
}

extension Service {
    /// Nil stands for the present version.
    fileprivate func hasMounts(like template: TaskSpec?) -> Bool {
        template?.hasSameMounts(as: spec.taskTemplate) ?? true
    }

    /// Whether two versions are the same to the other users of their volumes.
    fileprivate func sharesVolumes(like other: Service) -> Bool {
        let (own, theirs): (TaskSpec, TaskSpec) = (spec.taskTemplate, other.spec.taskTemplate)
        return own.containerSpec?.mounts == theirs.containerSpec?.mounts && own.placement == theirs.placement
            && own.resources == theirs.resources && spec.mode == other.spec.mode && volumeRule == other.volumeRule
            && volumeSharing == other.volumeSharing
            && spec.options.labels == other.spec.options.labels
            && spec.labels?[StackLabel.namespace] == other.spec.labels?[StackLabel.namespace]
    }
}

extension ObjectStore {
    /// The services that follow the volume's record: they run where its data is, and move with it.
    package func followers(ofVolume name: String) -> [VolumeIndex.User] {
        let record: TrackedVolume? = volumes[name]
        guard !volumes.isPerNode(name) else { return [] }
        return volumes.users(of: name).filter { user in
            user.mount.hasOneSlot && services[user.service].map { record?.applies(to: $0, in: self) ?? true } == true
        }
    }

    /// Whether the service is one of ``followers(ofVolume:)``.
    package func follows(_ service: Service, volume name: String) -> Bool {
        !volumes.isPerNode(name) && volumes.hasOneSlot(using: name, in: service.id)
            && volumes[name]?.applies(to: service, in: self) ?? true
    }

    /// The volumes, by name, whose records decide where a slot runs. One without a record gets it with its first task.
    ///
    /// `template` is that of a task, which may be of another version of the service.
    package func trackedVolumes(of service: Service, slot: Int, in template: TaskSpec? = nil) -> [String] {
        let mounts: [VolumeMount] =
            service.hasMounts(like: template)
            ? volumes.sortedMounts[service.id] ?? [] : volumeMounts(of: service, in: template)
        let own: [TrackedVolume] = slotVolumes(of: service, slot: slot, in: template)
        let names: [String] = mounts.filter(\.hasOneSlot).compactMap { mount in
            let name: String = mount.name(inSlot: slot)
            guard !volumes.isPerNode(name), !own.contains(where: { $0.slot?.namedVolume == name }) else { return nil }
            guard let record = volumes[name] else {
                return mount.isWritable && volumes.count < TrackedVolume.maximumCount ? name : nil
            }
            return record.applies(to: service, in: self) ? name : nil
        }
        // It takes one pass to sort what is in order.
        return (names + own.map(\.name)).withoutRepeats.sorted()
    }

    /// Those of a version of the service, and of its sidecars.
    package func volumeMounts(of service: Service, in template: TaskSpec?) -> [VolumeMount] {
        let present: [VolumeMount] = volumes.mounts(of: service.id)
        guard !service.hasMounts(like: template) else { return present }
        return VolumeMount.all(of: service, in: template) + present.filter { $0.sidecar != nil }
    }

    /// The service for which a one-off command runs; nil for any other service.
    package func parent(of job: ServiceSpec) -> Service? {
        guard job.isOneOff, let parent = job.options.runOf.flatMap(services.named) else { return nil }
        return parent.spec.labels?[StackLabel.namespace] == job.labels?[StackLabel.namespace] ? parent : nil
    }

    /// The volumes of its service that a one-off command claims.
    package func trackedVolumes(ofCommand job: Service) -> [String] {
        guard let parent = parent(of: job.spec), !mutations.contains(.movesBesideOneOff) else { return [] }
        let tracked: Memo<Int, Set<String>> = Memo()
        let names: [String] = volumes.mounts(of: job.id).compactMap { mount in
            let name: String = mount.name(inSlot: 0)
            let slot: Int = volumes.slot(using: name, in: parent.id) ?? 1
            let own: Set<String> = tracked.value(for: slot) { Set(trackedVolumes(of: parent, slot: slot)) }
            return own.contains(name) && (mount.isWritable || volumes[name] != nil) ? name : nil
        }
        return Set(names).sorted()
    }

    /// A sticky slot always waits.
    package func lossPolicy(of service: Service) -> VolumeLossPolicy {
        let options: ServiceOptions = service.spec.options
        let waits: Bool = options.placementSticky || options.volumeOnLoss == .restore
        return waits ? .wait : options.volumeOnLoss ?? cluster?.lossPolicy ?? .wait
    }

    /// By default, only a database waits for an unnamed volume, and no spread replica waits for its copy.
    package func lossPolicy(of service: Service, for volume: TrackedVolume?) -> VolumeLossPolicy {
        let options: ServiceOptions = service.spec.options
        guard let slot = volume?.slot, options.volumeOnLoss == nil, !options.placementSticky,
            slot.namedVolume != nil || volume?.database?.isCache != false
        else { return lossPolicy(of: service) }
        return .startEmpty
    }

    /// `wait` if any service that writes to the volume says so.
    package func lossPolicy(ofVolume name: String) -> VolumeLossPolicy {
        var found: VolumeLossPolicy?
        for service in writingFollowers(ofVolume: name) {
            guard lossPolicy(of: service, for: volumes[name]) != .wait else { return .wait }
            found = .startEmpty
        }
        return found ?? cluster?.lossPolicy ?? .wait
    }

    /// The age up to which a backup is restored automatically; nil unless all services that write to it ask for that.
    package func maximumBackupAge(ofVolume name: String) -> Duration? {
        var shortest: Duration?
        for service in writingFollowers(ofVolume: name) {
            let options: ServiceOptions = service.spec.options
            guard options.fenceAfter != nil, options.volumeOnLoss == .restore, let age = options.volumeMaxAge else {
                return nil
            }
            shortest = min(shortest ?? age, age)
        }
        return shortest != nil && hasUnfencedBystander(on: name) ? nil : shortest
    }

    /// Such a task would go on writing to the copy that a restore gives up.
    private func hasUnfencedBystander(on name: String) -> Bool {
        guard let node = volumes[name]?.node.flatMap({ nodes[$0] }) else { return false }
        return volumes.users(of: name).contains { user in
            guard user.mount.isWritable, !user.mount.hasOneSlot, let spec = services[user.service]?.spec else {
                return false
            }
            return !spec.isOneOff && !spec.isSidecar && spec.options.fenceAfter == nil && spec.keepsStartingTasks
                && node.satisfies(spec.taskTemplate.placement)
        }
    }

    /// Lazy, because the first one usually decides.
    private func writingFollowers(ofVolume name: String) -> some Sequence<Service> {
        let (record, users): (TrackedVolume?, [VolumeIndex.User]) = (
            volumes[name], volumes.isPerNode(name) ? [] : volumes.users(of: name)
        )
        return users.lazy.compactMap { (user: VolumeIndex.User) -> Service? in
            guard user.mount.isWritable, user.mount.hasOneSlot, let service = services[user.service] else { return nil }
            return record?.applies(to: service, in: self) ?? true ? service : nil
        }
    }

    /// Whether the volume's data is out of reach: its node is down or removed, or no longer has it.
    package func isLost(_ volume: TrackedVolume) -> Bool {
        guard let node = volume.node, volume.hasData, !volume.isExternal else { return false }
        return volume.isMissing || nodes[node]?.status.state ?? "down" == "down"
    }
}

extension TrackedVolume {
    fileprivate func gainsOnlyUser(in new: TrackedVolume) -> Bool {
        var same: TrackedVolume = new
        same.services = services
        return same == self && !services.isEmpty && new.services.count >= services.count
    }

    /// A service that its admission policy keeps from another stack's volume must not make that volume move.
    fileprivate func applies(to service: Service, in store: ObjectStore) -> Bool {
        if let rule = service.volumeRule, rule.covers(name), stack != nil, stack != rule.stack { return false }
        return !isExternal && !store.isSeparate(service, from: self)
    }
}
