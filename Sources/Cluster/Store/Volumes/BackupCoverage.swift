import SwarmCore
package import SwarmModel

/// Which volumes the services' schedules save. The planner and the verdicts both ask here.
package struct BackupCoverage {
    private let store: ObjectStore

    package init(_ store: ObjectStore) { self.store = store }

    /// The slots that the service's schedule runs for. A service that is scaled to 0 still has its data.
    package func slots(of service: Service) -> [Int] {
        var numbers: Set<Int> = []
        store.forEachTask(ofService: service.id) { task in
            if let slot = task.slot, task.desiredState != .remove { numbers.insert(slot) }
        }
        guard store.volumes.mounts(of: service.id).contains(where: \.isPerSlot) else { return [numbers.min() ?? 1] }
        return numbers.isEmpty ? [1] : numbers.sorted()
    }

    /// The volume that keeps the times of a slot's schedules, and under whose name its dumps are saved.
    package func firstVolume(of service: Service, slot: Int) -> String? {
        let all: [String] = store.trackedVolumes(of: service, slot: slot)
        let mounts: [VolumeMount] = store.volumes.mounts(of: service.id).filter { $0.sidecar == nil }
        // A sidecar's volume must not change the name of the service's dumps.
        let own: [String] = all.filter { name in mounts.contains { $0.matches(name) } }
        let names: [String] = own.isEmpty ? all : own
        return names.first { store.volumes[$0]?.hasData == true } ?? names.first
    }

    /// The services whose schedules save the volume: a copy takes all volumes that share tasks, and a dump one.
    package func schedules(saving name: String) -> [Service] {
        var (queue, seen, found): ([String], Set<String>, [Service]) = ([name], [name], [])
        while let next = queue.popLast() {
            for user in store.followers(ofVolume: next) {
                guard let service = store.services[user.service] else { continue }
                let (slot, options): (Int, ServiceOptions) = (user.slot ?? 1, service.spec.options)
                let names: [String] = store.trackedVolumes(of: service, slot: slot)
                guard names.contains(next) else { continue }
                queue += names.filter { seen.insert($0).inserted }
                guard options.backupSchedule != nil, !found.contains(where: { $0.id == service.id }),
                    user.slot == nil || slots(of: service).contains(slot),
                    options.effectiveBackupMode != .command || firstVolume(of: service, slot: slot) == name
                else { continue }
                found.append(service)
            }
        }
        return found
    }

    /// The volumes, by slot, of a service whose schedule saves only its present primary; empty for other services.
    package func members(of service: Service) -> [(slot: Int, volume: TrackedVolume)] {
        guard service.spec.options.hasPrimaryProbe else { return [] }
        return slots(of: service).compactMap { slot in
            store.volumes[firstVolume(of: service, slot: slot) ?? ""].map { (slot, $0) }
        }
    }

    /// The record with the backups and verifications of all members, since they have the same data.
    package func withSharedResults(_ volume: TrackedVolume) -> TrackedVolume {
        let services: [Service] = store.followers(ofVolume: volume.name).compactMap { store.services[$0.service] }
        let all: [TrackedVolume] = services.flatMap(members).map(\.volume)
        guard all.contains(where: { $0.name == volume.name }) else { return volume }
        var shared: TrackedVolume = volume
        shared.backups = all.flatMap(\.backups).sorted { $0.startedAt < $1.startedAt }
        shared.lastGoodBackup = all.compactMap(\.lastGoodBackup).max { $0.startedAt < $1.startedAt }
        shared.lastVerification = all.compactMap(\.lastVerification).max { $0.time < $1.time }
        return shared
    }

    /// The last attempt if it failed, or else a failed last attempt at the target of one of the schedules.
    package func failedBackup(of own: TrackedVolume) -> BackupResult? {
        let volume: TrackedVolume = withSharedResults(own)
        guard volume.backups.contains(where: { $0.error != nil }) else { return nil }
        let targets: [String] = schedules(saving: volume.name).compactMap(\.spec.options.backupTarget)
        let last: [BackupResult?] = [volume.backups.last] + targets.map { volume.backups(at: $0).last }
        return last.compactMap(\.self).first { $0.error != nil }
    }
}
