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

    private var records: TreeDictionary<String, TrackedVolume> = [:]
    private var operationsByID: TreeDictionary<ObjectID, VolumeOperation> = [:]
    /// The active operation of each volume.
    private var operationIDs: TreeDictionary<String, ObjectID> = [:]
    private var verificationIDs: Set<ObjectID> = []
    private var namesByNode = MultiIndex()
    private var mountsByService: TreeDictionary<ObjectID, [VolumeMount]> = [:]
    private var servicesByKey = MultiIndex()
    /// The IDs of the services with a `primary.*` probe, and of the records of their last primaries.
    private var primariesByStack = MultiIndex()
    /// The volumes of the services with `volume.single-writer`.
    package private(set) var singleWriters: SingleWriterIndex = .init()
    package private(set) var survey: VolumeSurvey?

    package subscript(name: String) -> TrackedVolume? { records[name] }
    package var count: Int { records.count }
    /// By name.
    package var all: [TrackedVolume] { records.values.sorted { $0.name < $1.name } }
    package func owned(by node: ObjectID) -> [TrackedVolume] { namesByNode[node].compactMap { records[$0] } }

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
    package func mounts(of service: ObjectID) -> [VolumeMount] { mountsByService[service] ?? [] }

    /// Every service that names the volume, in the order of their IDs, whether or not it follows the record.
    package func users(of name: String) -> [User] {
        (servicesByKey[name] + servicesByKey[VolumeMount.key(of: name)]).sorted().flatMap { id in
            mounts(of: id).filter { $0.matches(name) }.map { User(service: id, mount: $0, slot: $0.slot(of: name)) }
        }
    }

    /// Whether several slots of a service write to the name, each on its node's copy.
    package func hasSeveralWriters(_ name: String) -> Bool {
        let all: [User] = users(of: name)
        return all.contains { user in
            user.mount.isWritable && !user.mount.hasOneSlot && !user.mount.isOneOff
                && !all.contains { $0.mount.sidecar == user.service }
        }
    }

    /// Whether only such services write to it. No record applies then. Beside a single writer they are bystanders,
    /// because a log shipper or a parallel job must not take a database's protection away.
    ///
    /// The same holds for a name that only the sidecars of several services write to: nothing keeps those together.
    package func isPerNode(_ name: String) -> Bool {
        let writers: [User] = users(of: name).filter(\.mount.isWritable)
        let single: [User] = writers.filter(\.mount.hasOneSlot)
        guard let first = single.first else { return !writers.isEmpty }
        return single.allSatisfy { $0.mount.sidecar != nil } && single.contains { $0.service != first.service }
    }

    /// Returns the services whose plans the change may affect.
    mutating func replace(_ old: CustomResource?, with new: CustomResource?) -> [ObjectID] {
        var names: [String] = []
        switch (new ?? old)?.spec.kind {
        case TrackedVolume.kind:
            if let record = try? old?.spec.payload(as: TrackedVolume.self) {
                records[record.name] = nil
                namesByNode.remove(record.name, under: record.node ?? "")
                if record.primarySince != nil { primariesByStack.remove(old?.id ?? "", under: record.stack ?? "") }
                names = [record.name]
            }
            if let record = try? new?.spec.payload(as: TrackedVolume.self) {
                records[record.name] = record
                namesByNode.insert(record.name, under: record.node ?? "")
                if record.primarySince != nil { primariesByStack.insert(new?.id ?? "", under: record.stack ?? "") }
                names = [record.name]
            }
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
            return survey == nil ? Array(mountsByService.keys) : []
        default: break
        }
        return names.flatMap { users(of: $0).map(\.service) }
    }

    /// `new` is nil if the service has been removed. Returns the other services whose plans the change may affect.
    mutating func replace(service id: ObjectID, with new: Service?) -> [ObjectID] {
        singleWriters.replace(id, with: new)
        return replace(mountsOf: id, with: new.map { VolumeMount.all(of: $0) } ?? [])
    }

    /// Returns the other services whose plans the change may affect.
    mutating func replace(mountsOf id: ObjectID, with new: [VolumeMount]) -> [ObjectID] {
        let old: [VolumeMount] = mounts(of: id)
        guard !old.isEmpty || !new.isEmpty else { return [] }
        for mount in old { servicesByKey.remove(id, under: mount.key) }
        for mount in new { servicesByKey.insert(id, under: mount.key) }
        mountsByService[id] = new.isEmpty ? nil : new
        return (old + new).flatMap { servicesByKey.unordered($0.key) }.filter { $0 != id }
    }
}

extension ObjectStore {
    /// An older leader would place tasks without regard to the records.
    package var tracksVolumes: Bool { featureLevelInUse >= .volumes || featureLevel >= .volumes }

    /// The services that follow the volume's record: they run where its data is, and move with it.
    package func followers(ofVolume name: String) -> [VolumeIndex.User] {
        let record: TrackedVolume? = volumes[name]
        guard !volumes.isPerNode(name) else { return [] }
        return volumes.users(of: name).filter { user in
            user.mount.hasOneSlot && services[user.service].map { record?.applies(to: $0, in: self) ?? true } == true
        }
    }

    /// The volumes, by name, whose records decide where a slot runs. One without a record gets it with its first task.
    ///
    /// `template` is that of a task, which may be of another version of the service.
    package func trackedVolumes(of service: Service, slot: Int, in template: TaskSpec? = nil) -> [String] {
        let names: [String] = volumeMounts(of: service, in: template).filter(\.hasOneSlot).compactMap { mount in
            let name: String = mount.name(inSlot: slot)
            guard !volumes.isPerNode(name) else { return nil }
            guard let record = volumes[name] else {
                return mount.isWritable && volumes.count < TrackedVolume.maximumCount ? name : nil
            }
            return record.applies(to: service, in: self) ? name : nil
        }
        return Set(names).sorted()
    }

    /// Those of a version of the service, and of its sidecars.
    package func volumeMounts(of service: Service, in template: TaskSpec?) -> [VolumeMount] {
        let present: [VolumeMount] = volumes.mounts(of: service.id)
        guard template != nil, template != service.spec.taskTemplate else { return present }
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
        let names: [String] = volumes.mounts(of: job.id).compactMap { mount in
            let name: String = mount.name(inSlot: 0)
            let slot: Int = volumes.users(of: name).first { $0.service == parent.id }?.slot ?? 1
            let isTracked: Bool = trackedVolumes(of: parent, slot: slot).contains(name)
            return isTracked && (mount.isWritable || volumes[name] != nil) ? name : nil
        }
        return Set(names).sorted()
    }

    /// A sticky slot always waits.
    package func lossPolicy(of service: Service) -> VolumeLossPolicy {
        let options: ServiceOptions = service.spec.options
        let waits: Bool = options.placementSticky || options.volumeOnLoss == .restore
        return waits ? .wait : options.volumeOnLoss ?? cluster?.lossPolicy ?? .wait
    }

    /// `wait` if any service that writes to the volume says so.
    package func lossPolicy(ofVolume name: String) -> VolumeLossPolicy {
        let policies: [VolumeLossPolicy] = followers(ofVolume: name).filter(\.mount.isWritable)
            .compactMap { services[$0.service].map(lossPolicy(of:)) }
        return policies.isEmpty ? cluster?.lossPolicy ?? .wait : policies.contains(.wait) ? .wait : .startEmpty
    }

    /// The age up to which a backup is restored automatically; nil unless all services that write to it ask for that.
    package func maximumBackupAge(ofVolume name: String) -> Duration? {
        let ages: [Duration?] = followers(ofVolume: name).filter(\.mount.isWritable).map { user in
            guard let options = services[user.service]?.spec.options, options.fenceAfter != nil else { return nil }
            return options.volumeOnLoss == .restore ? options.volumeMaxAge : nil
        }
        return ages.contains(nil) ? nil : ages.compactMap(\.self).min()
    }

    /// Whether the volume's data is out of reach: its node is down or removed, or no longer has it.
    package func isLost(_ volume: TrackedVolume) -> Bool {
        guard let node = volume.node, volume.hasData, !volume.isExternal else { return false }
        return volume.isMissing || nodes[node]?.status.state ?? "down" == "down"
    }
}

extension TrackedVolume {
    /// A service that its admission policy keeps from another stack's volume must not make that volume move.
    fileprivate func applies(to service: Service, in store: ObjectStore) -> Bool {
        if let rule = service.volumeRule, rule.covers(name), stack != nil, stack != rule.stack { return false }
        return !isExternal && !store.isSeparate(service, from: self)
    }
}
