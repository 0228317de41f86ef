import Jobs
import Store
import SwarmCore
import SwarmModel

/// Checks what a service's spec says about volumes and their backups against the rest of the swarm.
struct VolumeSpecCheck {
    let store: ObjectStore

    /// Returns warnings.
    func check(_ actions: [StoreAction]) throws(SwarmError) -> [String] {
        var warnings: [String] = []
        for action in actions {
            switch action {
            case .create(.service(let service)), .update(.service(let service)):
                warnings += try backupWarnings(of: service.spec, store.services[service.id]?.spec)
                warnings += mountWarnings(of: service)
            default: break
            }
        }
        return warnings
    }

    private func backupWarnings(of spec: ServiceSpec, _ old: ServiceSpec?) throws(SwarmError) -> [String] {
        guard spec.options.labels != nil else { return [] }
        if let text = spec.options.backupSchedule, text != old?.options.backupSchedule {
            do { _ = try Schedule(text) } catch {
                let label: String = ServiceOptionTable.prefix + "backup.schedule"
                let reason: String = text.lowercased().contains("tz=") ? "it is always in UTC" : error.message
                throw SwarmError(
                    .invalidArgument, "invalid value \(text.debugDescription) for label \(label): \(reason)")
            }
        }
        guard let target = spec.options.backupTarget, store.resource(ofKind: BackupTarget.kind, named: target) == nil
        else { return [] }
        return ["there is no backup target \(target), so backups fail until `swarmctl volume target add` creates it"]
    }

    /// Says when the change takes a recorded volume's protection away, or does not give the service its data.
    private func mountWarnings(of service: Service) -> [String] {
        guard store.volumes.count > 0 else { return [] }
        return VolumeMount.all(of: service).filter { !$0.isPerSlot }.compactMap { mount in
            guard let record = store.volumes[mount.name(inSlot: 1)], record.hasData, !record.isExternal,
                !record.separateServices.contains(service.spec.name)
            else { return nil }
            let former: VolumeMount? = store.volumes.mounts(of: service.id).first { $0.matches(record.name) }
            if former?.hasOneSlot == false {
                guard mount.hasOneSlot, mount.isWritable, store.lossPolicy(of: service) == .wait else { return nil }
                return
                    "the remaining task uses the copy of volume \(record.name) on \(record.hostname). To use another "
                    + "node's, scale to 0 and run `swarmctl volume adopt`"
            }
            if mount.isWritable, !mount.hasOneSlot {
                let others: [VolumeIndex.User] = store.followers(ofVolume: record.name)
                guard former != nil || !others.contains(where: \.mount.isWritable) else {
                    return "only tasks on \(record.hostname) get the data of volume \(record.name); the others get "
                        + "their own node's volume"
                }
                return "several tasks will write to volume \(record.name), each to its own node's copy, so its data "
                    + "no longer follows them and is not backed up"
            }
            guard mount.hasOneSlot, store.isKeptApart(service, from: record) else { return nil }
            return "volume \(record.name) is in use on a node that the constraints rule out, so this service gets "
                + "its own node's volume of that name, which the swarm does not track"
        }
    }
}
