import Jobs
import Orchestration
import Store
import SwarmCore
import SwarmModel

/// Checks what a service's spec says about volumes and their backups against the rest of the swarm.
struct VolumeSpecCheck {
    let store: ObjectStore
    let principal: Principal
    /// Whether the warnings include the harm to data.
    let namesHarm: Bool

    /// Adds warnings, and an operator's confirmation of the retention that it has shortened itself.
    func apply(to outcome: inout RequestHandler.Outcome) throws(SwarmError) {
        outcome.actions = outcome.actions.map(decidingSharing)
        for action in outcome.actions {
            switch action {
            case .create(.service(let service)), .update(.service(let service)):
                guard !service.spec.isOneOff else { continue }
                let old: ServiceSpec? = store.services[service.id]?.spec
                try requireVolumeToSave(of: service, old)
                outcome.warn(try backupWarnings(of: service.spec, old))
                let known: [String] = old.map(failoverWarnings) ?? []
                outcome.warn(failoverWarnings(service.spec).filter { !known.contains($0) })
                // Without mounts, only a replaced task can lose data.
                let hasMounts: Bool = service.spec.taskTemplate.containerSpec?.mounts?.isEmpty == false
                let isSaved: Bool = service.spec.options.backupTarget ?? old?.options.backupTarget != nil
                guard hasMounts || isSaved || old?.taskTemplate.meansSame(as: service.spec.taskTemplate) == false else {
                    continue
                }
                var changed = StoreDraft(store, maximumActions: .max)
                changed.put(.service(service))
                let risks = DataRisks(in: store, for: principal)
                outcome.warn(risks.warnings(about: [service], VolumeFacts(changed.store), withHarms: namesHarm))
                var records = StoreDraft(changed.store, maximumActions: .max)
                for change in retentions(of: service, in: changed.store) where principal.role >= .operator {
                    if change.series.retention(in: old) != change.keep { change.confirm(in: &records) }
                }
                if let old { shortenWaits(of: service, from: old, in: &records) }
                notePace(of: service, was: old, in: &records, &outcome)
                outcome.actions += records.actions
                outcome.warn(retentions(of: service, in: records.store).map(\.text))
            case .remove(.service, let id):
                var records = StoreDraft(store, maximumActions: .max)
                BackupPacing.noteChange(from: store.services[id]?.spec, to: nil, isByOperator: false, in: &records)
                outcome.actions += records.actions
            default: break
            }
        }
    }

    private func decidingSharing(_ action: StoreAction) -> StoreAction {
        func decided(_ asked: Service) -> StoreObject {
            var service: Service = asked
            service.volumeSharing = VolumeSharing.decided(for: asked, replacing: store.services[asked.id], in: store)
            return .service(service)
        }
        return switch action {
        case .create(.service(let service)): .create(decided(service))
        case .update(.service(let service)): .update(decided(service))
        default: action
        }
    }

    /// An operator hears what its own faster schedule does, and anyone else that it waits for one.
    private func notePace(
        of service: Service, was old: ServiceSpec?, in records: inout StoreDraft,
        _ outcome: inout RequestHandler.Outcome
    ) {
        func faster(in store: ObjectStore) -> [FasterSchedule] {
            FasterSchedule.all(of: service.spec, in: store).filter {
                principal.covers(stack: store.volumes[$0.volume]?.stack)
            }
        }
        let asked: [FasterSchedule] = faster(in: records.store)
        BackupPacing.noteChange(from: old, to: service.spec, isByOperator: principal.role >= .operator, in: &records)
        let waiting: [FasterSchedule] = faster(in: records.store)
        outcome.warn(waiting.isEmpty ? asked.map(\.effect) : waiting.map(\.text))
    }

    /// Only an update that sets `reschedule.after`, and leaves the version alone, asks to end a present wait sooner.
    private func shortenWaits(of service: Service, from old: ServiceSpec, in draft: inout StoreDraft) {
        guard let delay = service.spec.options.rescheduleAfter, delay != old.options.rescheduleAfter,
            StandingPolicy.isSameVersion(old, service.spec),
            service.updateStatus?.isRollback != true || service.updateStatus == store.services[service.id]?.updateStatus
        else { return }
        for slot in BackupCoverage(store).slots(of: service) {
            for var record in store.trackedVolumes(of: service, slot: slot).compactMap({ store.volumes[$0] }) {
                record.lossDelay = nil
                draft.put(record)
            }
        }
    }

    /// It may be a sidecar's. If that sidecar is gone, the service can still be updated.
    private func requireVolumeToSave(of service: Service, _ old: ServiceSpec?) throws(SwarmError) {
        let prefix: String = ServiceOptionTable.prefix + "backup."
        func lacksVolume(_ spec: ServiceSpec) -> Bool {
            spec.options.labels?.keys.contains { $0.hasPrefix(prefix) } == true && !spec.hasTrackableVolume
        }
        guard lacksVolume(service.spec), service.volumeSharing != .never,
            !store.sidecarMounts(of: service).contains(where: \.isWritable),
            old.map(lacksVolume) != true
                || store.volumes.mounts(of: service.id).contains(where: { $0.isWritable && $0.sidecar != nil })
        else { return }
        throw SwarmError(
            .invalidArgument,
            "\(prefix)* cannot be used: the service has no named local volume that the swarm tracks. Mount one, and "
                + "if the replicas are spread, put {{.Task.Slot}} into its name")
    }

    private func failoverWarnings(_ spec: ServiceSpec) -> [String] {
        let (options, found): (ServiceOptions, [String]) = (spec.options, FailoverOptions(spec).warnings)
        guard let limit = options.volumeMaxAge, let lease = options.fenceAfter else { return found }
        var age: Duration = max(Lease.withMargin(lease), options.rescheduleAfter ?? .zero)
        if let text = options.backupSchedule, let schedule = try? Schedule(text),
            let first = schedule.next(after: store.cluster?.createdAt ?? .zero),
            let second = schedule.next(after: first)
        {
            age += second - first
        }
        guard age > limit else { return found }
        return found + [
            "by backup.schedule, fence.after and reschedule.after, the newest backup can be "
                + "\(GoDuration.format(age.wholeNanoseconds)) old when it is needed, and volume.max-age then prevents "
                + "the restore"
        ]
    }

    private func retentions(of service: Service, in store: ObjectStore) -> [ShorterRetention] {
        ShorterRetention.all(of: service.spec, in: store).filter {
            principal.covers(stack: store.volumes[$0.volume]?.stack)
        }
    }

    private func backupWarnings(of spec: ServiceSpec, _ old: ServiceSpec?) throws(SwarmError) -> [String] {
        guard spec.options.labels != nil else { return [] }
        let schedules: [(key: String, text: String?, former: String?)] = [
            ("backup.schedule", spec.options.backupSchedule, old?.options.backupSchedule),
            ("backup.verify", spec.options.backupVerify, old?.options.backupVerify),
        ]
        for case let (key, text?, former) in schedules where text != former {
            do { _ = try Schedule(text) } catch {
                let label: String = ServiceOptionTable.prefix + key
                let reason: String = text.lowercased().contains("tz=") ? "it is always in UTC" : error.message
                throw SwarmError(
                    .invalidArgument, "invalid value \(text.debugDescription) for label \(label): \(reason)")
            }
        }
        guard let target = spec.options.backupTarget, store.resource(ofKind: BackupTarget.kind, named: target) == nil
        else { return [] }
        return ["there is no backup target \(target), so backups fail until `swarmctl volume target add` creates it"]
    }
}
