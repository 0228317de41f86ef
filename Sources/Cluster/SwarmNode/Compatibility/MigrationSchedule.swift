import Store
import SwarmModel

/// Decides when a leader runs the ``StoreMigration``: whole before its first write, and later only to change the level.
struct MigrationSchedule: Sendable {
    private var hasConverted: Bool = false
    private(set) var isDue: Bool = true

    /// Must see every write of the leader.
    mutating func note(_ commit: Commit, leadingTo store: ObjectStore) {
        guard !isDue else { return }
        let hasRisen: Bool = store.featureUse?.reached != nil
        let isUnused: Bool = store.featureLevelInUse < .newest
        isDue = commit.changes.contains { change in
            if isUnused, change.after.map({ Self.usesNewestLevel($0, store) }) == true { return true }
            return switch (change.after ?? change.before)?.kind {
            case .node: true
            case .cluster, .service, .resource: !hasRisen
            case .task, .network, .secret, .config, nil: false
            }
        }
    }

    private static func usesNewestLevel(_ object: StoreObject, _ store: ObjectStore) -> Bool {
        switch object {
        case .service(let service): service.volumeSharing != nil || service.spec.hasReleaseCommand
        case .config(let config): config.spec.templating == .archive
        case .secret(let secret): secret.spec.templating == .archive
        case .resource(let resource):
            resource.spec.kind == FolderHomes.kind || (try? resource.spec.payload(as: TrackedVolume.self))?.slot != nil
        default: false
        }
    }

    mutating func takeActions(for store: ObjectStore) -> [StoreAction] {
        guard store.cluster != nil else { return [] }
        defer { (hasConverted, isDue) = (true, false) }
        return StoreMigration(store).actions(converting: !hasConverted)
    }
}
