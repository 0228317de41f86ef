import SwarmCore
package import SwarmModel

/// Which volumes the services' schedules save. The planner and the verdicts both ask here.
///
/// It remembers its answers, so a loop over volumes uses one for all of them.
package struct BackupCoverage {
    private struct Slot: Hashable {
        let service: ObjectID
        let number: Int
    }

    /// The schedules of the slots that share volumes, directly or through others.
    private final class Group {
        var copies: [Service] = []
        /// By the volume under whose name they are saved.
        var dumps: [String: [Service]] = [:]
    }

    /// What the members of the services with a `primary.*` probe have together.
    private struct SharedResults {
        let names: Set<String>
        let backups: [BackupResult]
        let lastGoodBackup: BackupResult?
        let lastVerification: VerificationResult?
    }

    private typealias Names = (sorted: [String], all: Set<String>)

    private let store: ObjectStore
    private let followersByName: Memo<String, [VolumeIndex.User]> = Memo()
    private let slotsByService: Memo<ObjectID, Set<Int>> = Memo()
    private let namesBySlot: Memo<Slot, Names> = Memo()
    private let firstVolumes: Memo<Slot, String?> = Memo()
    private let groups: Memo<String, Group> = Memo()
    private let schedulesByName: Memo<String, [Service]> = Memo()
    private let databasesByName: Memo<String, [ObjectID]> = Memo()
    private let resultsByServices: Memo<[ObjectID], SharedResults> = Memo()

    package init(_ store: ObjectStore) { self.store = store }

    package func followers(ofVolume name: String) -> [VolumeIndex.User] {
        followersByName.value(for: name) { store.followers(ofVolume: name) }
    }

    /// The slots that the service's schedule runs for. A service that is scaled to 0 still has its data.
    package func slots(of service: Service) -> [Int] { slotNumbers(of: service).sorted() }

    /// The volume that keeps the times of a slot's schedules, and under whose name its dumps are saved.
    package func firstVolume(of service: Service, slot: Int) -> String? {
        firstVolumes.value(for: Slot(service: service.id, number: slot)) {
            let all: [String] = trackedVolumes(of: service, slot: slot).sorted
            // A sidecar's volume must not change the name of the service's dumps.
            let own: [String] = all.filter { name in
                store.volumes.users(of: name, in: service.id).contains { $0.mount.sidecar == nil }
            }
            let names: [String] = own.isEmpty ? all : own
            return names.first { store.volumes[$0]?.hasData == true } ?? names.first
        }
    }

    /// The services whose schedules save the volume: a copy takes all volumes that share tasks, and a dump one.
    /// The volume's own services come first.
    package func schedules(saving name: String) -> [Service] {
        schedulesByName.value(for: name) {
            let group: Group = groups.value(for: name) { self.group(around: name) }
            let all: [Service] = (group.copies + group.dumps[name, default: []]).sorted { $0.id < $1.id }
                .withoutRepeats(by: \.id)
            guard all.count > 1 else { return all }
            let own: Set<ObjectID> = Set(followers(ofVolume: name).map(\.service))
            return all.filter { own.contains($0.id) } + all.filter { !own.contains($0.id) }
        }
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
        let ids: [ObjectID] = databasesByName.value(for: volume.name) {
            followers(ofVolume: volume.name).map(\.service).filter {
                store.services[$0]?.spec.options.hasPrimaryProbe == true
            }
        }
        let results: SharedResults = resultsByServices.value(for: ids) {
            let all: [TrackedVolume] = ids.compactMap { store.services[$0] }.flatMap(members).map(\.volume)
            return SharedResults(
                names: Set(all.map(\.name)), backups: all.flatMap(\.backups).sorted { $0.startedAt < $1.startedAt },
                lastGoodBackup: all.compactMap(\.lastGoodBackup).max { $0.startedAt < $1.startedAt },
                lastVerification: all.compactMap(\.lastVerification).max { $0.time < $1.time })
        }
        guard results.names.contains(volume.name) else { return volume }
        var shared: TrackedVolume = volume
        shared.backups = results.backups
        shared.lastGoodBackup = results.lastGoodBackup
        shared.lastVerification = results.lastVerification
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

    private func slotNumbers(of service: Service) -> Set<Int> {
        slotsByService.value(for: service.id) {
            var numbers: Set<Int> = []
            store.forEachTask(ofService: service.id) { task in
                if let slot = task.slot, task.desiredState != .remove { numbers.insert(slot) }
            }
            let isPerSlot: Bool = store.volumes.mounts(of: service.id).contains(where: \.isPerSlot)
            return isPerSlot && !numbers.isEmpty ? numbers : [numbers.min() ?? 1]
        }
    }

    private func trackedVolumes(of service: Service, slot: Int) -> Names {
        namesBySlot.value(for: Slot(service: service.id, number: slot)) {
            let names: [String] = store.trackedVolumes(of: service, slot: slot)
            return (names, Set(names))
        }
    }

    /// Visits each slot of the group once, and notes the group for its other volumes too.
    private func group(around name: String) -> Group {
        let group: Group = Group()
        var (queue, seen, seenSlots): ([String], Set<String>, Set<Slot>) = ([name], [name], [])
        while let next = queue.popLast() {
            for user in followers(ofVolume: next) {
                let slot: Int = user.slot ?? 1
                guard let service = store.services[user.service] else { continue }
                let names: Names = trackedVolumes(of: service, slot: slot)
                guard names.all.contains(next) else { continue }
                if seenSlots.insert(Slot(service: service.id, number: slot)).inserted {
                    queue += names.sorted.filter { seen.insert($0).inserted }
                }
                let options: ServiceOptions = service.spec.options
                guard options.backupSchedule != nil, user.slot == nil || slotNumbers(of: service).contains(slot)
                else { continue }
                if options.effectiveBackupMode != .command {
                    group.copies.append(service)
                } else if let first = firstVolume(of: service, slot: slot) {
                    group.dumps[first, default: []].append(service)
                }
            }
        }
        group.copies = group.copies.withoutRepeats(by: \.id)
        for other in seen where other != name { _ = groups.value(for: other) { group } }
        return group
    }
}
