import Store
import SwarmCore
import SwarmModel

/// Brings a store that any release wrote, or a backup of one, to the form that this release expects.
///
/// Each step looks only at what an object lacks, and the level's record is written last. So a leader can stop after any
/// write, and the next one goes on. A manager of release 0.5 reads all that it writes.
struct StoreMigration {
    private let store: ObjectStore

    init(_ store: ObjectStore) { self.store = store }

    /// Without `converting`, it only lets the level rise or fall.
    func actions(converting: Bool = true) -> [StoreAction] {
        var draft = StoreDraft(store, maximumActions: .max)
        if converting {
            bindLogins(in: &draft)
            moveBackupTimes(in: &draft)
        }
        var use: FeatureUse = store.featureUse ?? FeatureUse(level: .floor)
        use.level = store.featureLevelInUse
        if !store.hasUpgradedNodes {
            // The next rise looks at the swarm again, and the confirmation was for the list of that time.
            (use.reached, use.confirmed) = (nil, nil)
        } else if use.reached == nil, use.confirmed != nil || Exemptions(store).changes().isEmpty {
            Exemptions(draft.store).end(in: &draft)
            (use.reached, use.confirmed) = (.newest, nil)
        }
        if store.hasUpgradedNodes, use.level < .newest, Self.needsNewestLevel(draft.store) { use.level = .newest }
        // The record's encoding cannot fail.
        return draft.actions + [try? store.recording(use)].compactMap(\.self)
    }

    /// Whether a node of release 0.5 would start a task without its data or its release command, or reject its files.
    private static func needsNewestLevel(_ store: ObjectStore) -> Bool {
        store.volumes.folders.count > 0 || store.volumes.all.contains { $0.slot != nil }
            || store.services.count { $0.volumeSharing != nil || $0.spec.hasReleaseCommand } > 0
            || store.configs.count { $0.spec.templating == .archive } > 0
            || store.secrets.count { $0.spec.templating == .archive } > 0
    }

    /// The write by which an admin accepts the pending changes. The leader then makes them.
    func confirmation() throws(SwarmError) -> [StoreAction] {
        try store.requireUpgradedNodes()
        guard var use = store.featureUse, use.reached == nil else { return [] }
        use.confirmed = .newest
        return try store.recording(use).map { [$0] } ?? []
    }

    /// A login without a server would be sent to the registry of the service's next image.
    private func bindLogins(in draft: inout StoreDraft) {
        for stored in store.services.sorted where stored.registryAuth ?? stored.previousRegistryAuth != nil {
            var service: Service = stored
            service.registryAuth = LoginScope.bind(stored.registryAuth, to: stored.spec)
            service.previousRegistryAuth = LoginScope.bind(stored.previousRegistryAuth, to: stored.previousSpec)
            if service != stored { draft.put(.service(service)) }
        }
    }

    /// A series without its time would skip a backup that is due.
    private func moveBackupTimes(in draft: inout StoreDraft) {
        let coverage = BackupCoverage(store)
        for service in store.services.sorted {
            let options: ServiceOptions = service.spec.options
            guard options.backupSchedule != nil, let target = options.backupTarget else { continue }
            let series = BackupSeries(service: service.spec.name, isScheduled: true, target: target)
            for slot in coverage.slots(of: service) {
                guard var volume = coverage.firstVolume(of: service, slot: slot).flatMap({ draft.store.volumes[$0] }),
                    let time = volume.scheduledAt, volume[series].scheduledAt == nil
                else { continue }
                volume[series].scheduledAt = time
                draft.put(volume)
            }
        }
    }
}
