import SwarmCore
package import SwarmModel

/// Writes volume records and operations, which are stored as custom resources.
extension StoreDraft {
    package mutating func put(_ volume: TrackedVolume) {
        guard store.volumes[volume.name] != volume else { return }
        // Names of resources are compared without regard to case, and those of volumes are not.
        let name: String = volume.name.map { $0.isUppercase ? "^\($0)" : String($0) }.joined()
        put(volume, id: TrackedVolume.resourceID(of: volume.name), name: name)
    }

    package mutating func put(_ operation: VolumeOperation) { put(operation, id: operation.id, name: operation.id) }

    /// Stores a new operation. A backup gets the retention of each of its volumes here.
    package mutating func begin(_ new: VolumeOperation) {
        var operation: VolumeOperation = new
        for (index, name) in new.names.enumerated() {
            guard let series = new.backup?.series, var record = store.volumes[name] else { continue }
            let asked: BackupRetention? = series.retention(in: store.services.named(series.service)?.spec)
            operation.volumes[index].keep = record[series].beginBackup(asking: asked)
            put(record)
        }
        put(operation)
    }

    package mutating func put(_ folders: FolderHomes) {
        guard store.volumes.folders[folders.service] != folders else { return }
        put(folders, id: FolderHomes.resourceID(of: folders.service), name: folders.service)
    }

    /// An empty survey is removed.
    package mutating func put(_ survey: VolumeSurvey) {
        guard !survey.awaitedNodes.isEmpty else { return remove(.resource, VolumeSurvey.kind) }
        put(survey, id: VolumeSurvey.kind, name: "awaited")
    }

    package mutating func removeVolume(_ name: String) { remove(.resource, TrackedVolume.resourceID(of: name)) }

    /// These payloads have no validation, and their encoding cannot fail.
    private mutating func put(_ payload: some ResourcePayload, id: ObjectID, name: String) {
        guard let spec = try? CustomResourceSpec(name: name, payload) else { return }
        var resource: CustomResource = store.resources[id] ?? CustomResource(id: id, spec: spec)
        try? resource.spec.setPayload(payload)
        put(.resource(resource))
    }
}
