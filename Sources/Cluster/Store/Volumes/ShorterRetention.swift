package import SwarmModel

/// A service's `backup.keep` that would remove snapshots which its series has kept so far.
package struct ShorterRetention: Sendable, Equatable {
    package let volume: String
    package let series: BackupSeries
    package let keep: BackupRetention
    /// Nil kept all.
    package let former: BackupRetention?
    package let isConfirmed: Bool

    package static func all(of volume: TrackedVolume, in store: ObjectStore) -> [ShorterRetention] {
        (volume.series ?? []).compactMap { state in
            let spec: ServiceSpec? = store.services.named(state.series.service)?.spec
            guard let asked = state.series.retention(in: spec), state.isShortened(by: asked) else { return nil }
            return ShorterRetention(
                volume: volume.name, series: state.series, keep: asked, former: state.applied,
                isConfirmed: state.confirmed == asked)
        }
    }

    package static func all(of spec: ServiceSpec, in store: ObjectStore) -> [ShorterRetention] {
        guard spec.options.backupKeep != nil else { return [] }
        return store.volumes.withBackups(of: spec.name).flatMap { all(of: $0, in: store) }
            .filter { $0.series.service == spec.name }
    }

    package var text: String {
        "backup.keep=\(keep) keeps less of volume \(volume) than before (\(former?.description ?? "all"); "
            + "\(series.isScheduled ? "scheduled backups" : "backups on request") at \(series.target)). It applies "
            + (isConfirmed
                ? "from the next such backup" : "once an operator runs `swarmctl volume confirm-retention \(volume)`")
    }

    package func confirm(in draft: inout StoreDraft) {
        guard var record = draft.store.volumes[volume] else { return }
        record[series].confirmed = keep
        draft.put(record)
    }
}
