import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// The metrics of tracked volumes. They come from the store, so all managers report the same.
enum VolumeMetrics {
    static func add(_ store: ObjectStore, to page: inout MetricsPage) {
        page.gauge("swarmd_tracked_volumes", "Volumes whose node the swarm records.", store.volumes.count)
        let facts: VolumeFacts = VolumeFacts(store)
        for volume in store.volumes.all where !volume.isExternal {
            let health: VolumeHealth = VolumeHealth(of: volume, facts)
            let labels: LabelSet = LabelSet([("volume", volume.name)] + (volume.stack.map { [("stack", $0)] } ?? []))
                .owned(by: volume.stack)
            page.gauge(
                "swarmd_volume_lost", "1 while a task waits for data that is out of reach.", health.isAwaited ? 1 : 0,
                labels, ["node_name": volume.hostname])
            page.gauge(
                "swarmd_volume_move_failures", "Failed moves in a row, while the data still has to move.",
                health.failingMove?.count ?? 0, labels)
            if !volume.backups.isEmpty {
                page.gauge(
                    "swarmd_volume_backup_failing", "1 if the last attempt to back up failed.",
                    health.failedBackup == nil ? 0 : 1, labels)
            }
            if let time = volume.lastGoodBackup?.startedAt {
                page.gauge(
                    "swarmd_volume_backup_last_success_timestamp_seconds", "When the last good backup began.",
                    time.seconds, labels)
            }
            if let time = health.backupDue {
                page.gauge(
                    "swarmd_volume_backup_due_timestamp_seconds", "When the schedule expects the next good backup.",
                    time.seconds, labels)
            }
            addVerification(health, labels, to: &page)
        }
        for service in store.services.sorted where service.spec.options.backupSchedule != nil {
            page.gauge(
                "swarmd_service_backup_idle", "1 if the service's backup schedule saves none of its data.",
                MountJudge(service, facts).verdicts().hasIdleSchedule ? 1 : 0,
                LabelSet([("service", service.spec.name)]).owned(by: service.spec.labels?[StackLabel.namespace]))
        }
    }

    private static func addVerification(_ health: VolumeHealth, _ labels: LabelSet, to page: inout MetricsPage) {
        let volume: TrackedVolume = health.volume
        if volume.lastVerification != nil || volume.failedVerification != nil {
            page.gauge(
                "swarmd_volume_verification_failing", "1 if the last verification of a backup failed.",
                volume.failedVerification == nil ? 0 : 1, labels)
        }
        if let time = volume.lastVerification?.time {
            page.gauge(
                "swarmd_volume_verification_last_success_timestamp_seconds",
                "When a backup last passed its verification.",
                time.seconds, labels)
        }
        if let time = health.verificationDue {
            page.gauge(
                "swarmd_volume_verification_due_timestamp_seconds", "When the schedule expects the next verification.",
                time.seconds, labels)
        }
    }
}
