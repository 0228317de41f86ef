import Admission
import Store
import SwarmCore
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

    var findings: [ChangeFinding] {
        let volumes: [TrackedVolume] = before.volumes.all.filter { $0.hasData && principal.covers(stack: $0.stack) }
        return secondWriters + volumes.compactMap(fate).map(Self.byPolicy)
            + volumes.compactMap(lostBackup)
    }

    /// A limited caller cannot tell two services of other stacks apart, so it hears of them once.
    private var secondWriters: [ChangeFinding] {
        let shown: [SecondWriters.Pair] = swarm.trace.writers.pairs.withoutRepeats { pair in
            [pair.storage, "\(pair.isOneSlot)", "\(pair.isHarm)", "\(pair.areServers)"]
                + pair.services.filter(isVisible)
        }
        return shown.compactMap(finding)
    }

    private func isVisible(_ name: String) -> Bool {
        principal.covers(stack: (after.services.named(name) ?? before.services.named(name))?.stack)
    }

    private func finding(of pair: SecondWriters.Pair) -> ChangeFinding? {
        let own: [String] = pair.services.filter(isVisible)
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
        let isHarm: Bool = pair.isHarm
        var finding = ChangeFinding(
            isHarm ? .harm : .note, .secondWriter, about: ChangeFinding.Subject(pair.storage),
            services: Set(own).sorted(), isHarm ? "\(text), which can corrupt its data" : text,
            remedy: isHarm ? "Unless they are made for that, \(remedy)" : nil)
        finding.needsConsent = isHarm && pair.areServers
        return finding
    }

    /// The service's own `volume.on-loss` has accepted it.
    private static func byPolicy(_ finding: ChangeFinding) -> ChangeFinding {
        var accepted: ChangeFinding = finding
        accepted.needsConsent = false
        return accepted
    }

    private func fate(of old: TrackedVolume) -> ChangeFinding? {
        guard let new = after.volumes[old.name], new.copy != old.copy else { return nil }
        let subject = ChangeFinding.Subject("volume", old.name)
        let users: [String] = services(using: old)
        if swarm.trace.restoredVolumes.contains(old.name) {
            let text: String = "\(subject) is restored from a backup on \(new.hostname), without the writes since then"
            return ChangeFinding(.harm, .dataLoss, about: subject, services: users, text)
        }
        guard new.history == old.history else {
            let text: String = "\(subject) starts empty on \(new.hostname), without its data on \(old.hostname)"
            return ChangeFinding(.harm, .dataLoss, about: subject, services: users, text)
        }
        return ChangeFinding(
            .note, .dataMove, about: subject, services: users,
            "\(subject) moves from \(old.hostname) to \(new.hostname)")
    }

    private func lostBackup(of volume: TrackedVolume) -> ChangeFinding? {
        let savers: [Service] = facts.before.backups.schedules(saving: volume.name)
        guard savers.contains(where: { swarm.trace.written.contains($0.spec.name) }),
            !after.volumes.users(of: volume.name).isEmpty, facts.after.backups.schedules(saving: volume.name).isEmpty
        else { return nil }
        return ChangeFinding(
            .harm, .backup, about: ChangeFinding.Subject("volume", volume.name), services: services(using: volume),
            "volume \(volume.name) loses its scheduled backup")
    }

    private func services(using volume: TrackedVolume) -> [String] {
        let users: [Service] = after.volumes.users(of: volume.name).compactMap { after.services[$0.service] }
        return Set(users.filter { principal.covers(stack: $0.stack) }.map(\.spec.name)).sorted()
    }
}

extension Service {
    fileprivate var stack: String? { spec.labels?[StackLabel.namespace] }
}
