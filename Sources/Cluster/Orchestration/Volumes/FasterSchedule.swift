package import Store
package import SwarmModel

/// A service's `backup.schedule` with which its `backup.keep` would remove snapshots sooner than it has so far.
package struct FasterSchedule: Sendable, Equatable {
    package let volume: String
    private let series: BackupSeries
    private let schedule: String
    private let former: String
    private let keep: BackupRetention

    package static func all(of volume: TrackedVolume, in store: ObjectStore) -> [FasterSchedule] {
        (volume.series ?? []).compactMap { state in
            let spec: ServiceSpec? = store.services.named(state.series.service)?.spec
            guard let pace = state.pace, let former = pace.schedule, let keep = state.series.retention(in: spec),
                let asked = BackupPacing.schedule(of: state.series, in: spec), BackupPacing.isFaster(asked, than: pace)
            else { return nil }
            return FasterSchedule(
                volume: volume.name, series: state.series, schedule: asked, former: former, keep: keep)
        }
    }

    package static func all(of spec: ServiceSpec, in store: ObjectStore) -> [FasterSchedule] {
        guard spec.options.backupKeep != nil, spec.options.backupSchedule != nil else { return [] }
        return store.volumes.withBackups(of: spec.name).flatMap { all(of: $0, in: store) }
            .filter { $0.series.service == spec.name }
    }

    /// What happens once it is confirmed.
    package var effect: String {
        "with backup.schedule=\(schedule), backup.keep=\(keep) removes the snapshots of volume \(volume) sooner than "
            + "before (\(former))"
    }

    package var text: String {
        "\(effect). The earlier snapshots stay as long as before, until an operator runs "
            + "`swarmctl volume confirm-retention \(volume)`"
    }

    package func confirm(in draft: inout StoreDraft) {
        guard var record = draft.store.volumes[volume], var pace = record[series].pace else { return }
        BackupPacing.confirm(schedule, &pace)
        record[series].pace = pace
        draft.put(record)
    }
}
