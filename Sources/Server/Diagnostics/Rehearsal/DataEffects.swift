import APITypes
import Store
import SwarmModel

/// What a rehearsed change does to the data of the services.
struct DataEffects {
    private let swarm: RehearsedSwarm
    private let principal: Principal
    private let facts: (before: VolumeFacts, after: VolumeFacts)

    init(swarm: RehearsedSwarm, principal: Principal) {
        (self.swarm, self.principal) = (swarm, principal)
        facts = (VolumeFacts(swarm.trace.before), VolumeFacts(swarm.store))
    }

    private var before: ObjectStore { swarm.trace.before }
    private var after: ObjectStore { swarm.store }

    var findings: [RehearsalReport.Finding] {
        let volumes: [TrackedVolume] = before.volumes.all.filter { $0.hasData && principal.covers(stack: $0.stack) }
        return swarm.trace.writers.pairs.compactMap(finding) + volumes.compactMap(fate).map(Self.byPolicy)
            + volumes.compactMap(lostBackup)
    }

    private func finding(of pair: SecondWriters.Pair) -> RehearsalReport.Finding? {
        let own: [String] = pair.services.filter { name in
            principal.covers(stack: (after.services.named(name) ?? before.services.named(name))?.stack)
        }
        guard let first = own.first else { return nil }
        let (writers, remedy): (String, String) =
            if pair.isOneSlot {
                ("an old task of service \(first) and its successor", "set the update order stop-first")
            } else if pair.services[0] == pair.services[1] {
                ("two tasks of service \(first)", "give each its own, as with {{.Task.Slot}} in the name")
            } else if own.count == 2, let giver = pair.giver {
                ("services \(first) and \(own[1])", "take it from \(giver) in a deployment of its own first")
            } else {
                (
                    own.count == 2 ? "services \(first) and \(own[1])" : "service \(first) and one of another stack",
                    "make one mount read-only, or remove one service first"
                )
            }
        let text: String = "\(writers) \(pair.giver == nil ? "" : "can ")write to \(pair.storage) at the same time"
        // Other programs share their files on purpose, unless one is about to give them up.
        let isHarm: Bool = pair.hasData && (pair.areServers || pair.giver != nil)
        var finding = RehearsalReport.Finding(
            isHarm ? .harm : .note, .secondWriter, services: Set(own).sorted(),
            isHarm ? "\(text), which can corrupt its data. Unless they are made for that, \(remedy)" : text)
        finding.needsConsent = isHarm && pair.areServers
        return finding
    }

    /// The service's own `volume.on-loss` has accepted it.
    private static func byPolicy(_ finding: RehearsalReport.Finding) -> RehearsalReport.Finding {
        var accepted: RehearsalReport.Finding = finding
        accepted.needsConsent = false
        return accepted
    }

    private func fate(of old: TrackedVolume) -> RehearsalReport.Finding? {
        guard let new = after.volumes[old.name], new.copy != old.copy else { return nil }
        let (subject, users): (String, [String]) = ("volume \(old.name)", services(using: old))
        if swarm.trace.restoredVolumes.contains(old.name) {
            let text: String = "\(subject) is restored from a backup on \(new.hostname), without the writes since then"
            return RehearsalReport.Finding(.harm, .dataLoss, services: users, text)
        }
        guard new.history == old.history else {
            let text: String = "\(subject) starts empty on \(new.hostname), without its data on \(old.hostname)"
            return RehearsalReport.Finding(.harm, .dataLoss, services: users, text)
        }
        return RehearsalReport.Finding(
            .note, .dataMove, services: users, "\(subject) moves from \(old.hostname) to \(new.hostname)")
    }

    private func lostBackup(of volume: TrackedVolume) -> RehearsalReport.Finding? {
        let savers: [Service] = facts.before.backups.schedules(saving: volume.name)
        guard savers.contains(where: { swarm.trace.written.contains($0.spec.name) }),
            !after.volumes.users(of: volume.name).isEmpty, facts.after.backups.schedules(saving: volume.name).isEmpty
        else { return nil }
        return RehearsalReport.Finding(
            .harm, .backup, services: services(using: volume), "volume \(volume.name) loses its scheduled backup")
    }

    private func services(using volume: TrackedVolume) -> [String] {
        let users: [Service] = after.volumes.users(of: volume.name).compactMap { after.services[$0.service] }
        return Set(users.filter { principal.covers(stack: $0.stack) }.map(\.spec.name)).sorted()
    }
}

extension Service {
    fileprivate var stack: String? { spec.labels?[StackLabel.namespace] }
}
