package import Store
package import SwarmCore
package import SwarmModel

/// A manager's decisions about saved files: which node may read or replace one, and where it is kept.
package struct PersistedFileRules: Sendable {
    package static let maximumFiles: Int = SwarmLimit.persistedFiles

    package enum Change: Sendable, Equatable {
        case create(CustomResourceSpec)
        case update(id: ObjectID, version: UInt64, CustomResourceSpec)
    }

    private let store: ObjectStore

    package init(_ store: ObjectStore) { self.store = store }

    /// The file to restore before the task starts; nil if no service of that name and stack has saved one.
    package func file(forTask id: ObjectID, on node: ObjectID) throws(SwarmError) -> PersistedFile? {
        let task: SwarmTask = try task(id, on: node)
        guard task.desiredState <= .running else {
            throw SwarmError(.failedPrecondition, "task \(id) has been told to stop")
        }
        if let own = resource(of: task) { return try own.spec.payload(as: PersistedFile.self) }
        guard let owner = task.serviceID.flatMap({ store.services[$0] }).map(FileOwner.init) else { return nil }
        if let left = leftFiles[owner] { return try left.spec.payload(as: PersistedFile.self) }
        return try owner.secret(in: store).map { secret throws(SwarmError) in try PersistedFile(secret.spec) }
    }

    /// Returns nil if the store has this file already, or must not take it from this task any more.
    package func change(
        saving file: PersistedFile, ofTask id: ObjectID, on node: ObjectID
    ) throws(SwarmError) -> Change? {
        let task: SwarmTask = try task(id, on: node)
        // The task of a removed service still saves what it writes as it stops.
        guard let service = task.serviceID, store.services[service]?.keepsPersistedFile != false,
            !isSuperseded(task, in: service)
        else { return nil }
        guard let old = resource(of: task) else {
            guard let owner = store.services[service].map(FileOwner.init) else { return nil }
            guard store.resources(ofKind: PersistedFile.kind).count < Self.maximumFiles else {
                throw SwarmError(
                    .resourceExhausted,
                    "the swarm already keeps the files of \(Self.maximumFiles) services; remove the label "
                        + "\(ServiceOptionTable.prefix)persist.file from one of them")
            }
            return .create(try CustomResourceSpec(name: service, labels: owner.resourceLabels, file))
        }
        var spec: CustomResourceSpec = old.spec
        try spec.setPayload(file)
        return spec == old.spec ? nil : .update(id: old.id, version: old.version.index, spec)
    }

    /// The leader's next step for each file. No step removes a copy before a newer or an equal one is stored.
    package var upkeep: [ControlRequest] {
        let files = store.resources(ofKind: PersistedFile.kind)
        let inUse = Set(files.compactMap { store.services[$0.spec.name] }.map(FileOwner.init))
        let left = leftFiles
        return files.compactMap { file in
            if let service = store.services[file.spec.name] { return upkeep(of: file, usedBy: service) }
            guard let owner = FileOwner(file), !inUse.contains(owner), left[owner]?.id == file.id else {
                return removal(of: file)
            }
            return store.tasks(ofService: file.spec.name).isEmpty ? move(file, toSecretOf: owner) : nil
        }
    }

    /// A file is discarded when its service has lost the option, also in the spec that a rollback restores.
    private func upkeep(of file: CustomResource, usedBy service: Service) -> ControlRequest? {
        guard service.keepsPersistedFile else { return removal(of: file) }
        let owner = FileOwner(service)
        guard FileOwner(file) != owner else { return owner.secret(in: store).flatMap(removal) }
        var spec = file.spec
        spec.labels = owner.resourceLabels
        return .resource(.update(id: file.id, version: file.version.index, spec))
    }

    private func move(_ file: CustomResource, toSecretOf owner: FileOwner) -> ControlRequest? {
        guard let saved = try? file.spec.payload(as: PersistedFile.self) else { return nil }
        guard let secret = owner.secret(in: store) else { return .createSecret(owner.secretSpec(holding: saved)) }
        return (try? PersistedFile(secret.spec)) == saved ? removal(of: file) : removal(of: secret)
    }

    private func removal(of file: CustomResource) -> ControlRequest {
        .resource(.remove(kind: PersistedFile.kind, id: file.id))
    }

    private func removal(of secret: Secret) -> ControlRequest? {
        store.services(with: .file(secret.id)).isEmpty ? .removeSecret(id: secret.id) : nil
    }

    /// The files of removed services that are no secrets yet; for each owner the newest.
    private var leftFiles: [FileOwner: CustomResource] {
        let files = store.resources(ofKind: PersistedFile.kind).filter { !store.services.contains($0.spec.name) }
        return Dictionary(files.compactMap { file in FileOwner(file).map { ($0, file) } }) {
            $0.createdAt < $1.createdAt ? $1 : $0
        }
    }

    private func resource(of task: SwarmTask) -> CustomResource? {
        task.serviceID.flatMap { store.resource(ofKind: PersistedFile.kind, named: $0) }
    }

    private func task(_ id: ObjectID, on node: ObjectID) throws(SwarmError) -> SwarmTask {
        guard let task = store.tasks[id], task.nodeID == node, task.options.persistFile != nil else {
            throw SwarmError(.permissionDenied, "node \(node) has no task \(id) with a persisted file")
        }
        return task
    }

    /// A task on a node that was cut off may still run. It must not overwrite what its replacement has saved.
    private func isSuperseded(_ task: SwarmTask, in service: ObjectID) -> Bool {
        task.desiredState > .running
            && store.tasks(ofService: service).contains { other in
                other.createdAt > task.createdAt && other.options.persistFile != nil
                    && (other.status.state == .starting || other.status.containerStatus != nil)
            }
    }
}
