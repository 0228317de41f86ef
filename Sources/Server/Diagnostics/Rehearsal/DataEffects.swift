import APITypes
import Store
import SwarmModel

/// What a rehearsed change does to the data of the services.
struct DataEffects {
    private let swarm: RehearsedSwarm
    private let principal: Principal
    private let facts: (before: VolumeFacts, after: VolumeFacts)
    private let risks: DataRisks
    /// The names of the services that the change removes.
    private let removed: [String]

    init(swarm: RehearsedSwarm, principal: Principal) {
        (self.swarm, self.principal) = (swarm, principal)
        facts = (VolumeFacts(swarm.trace.before), VolumeFacts(swarm.store))
        risks = DataRisks(in: swarm.trace.before, for: principal)
        removed = swarm.trace.written.filter { swarm.store.services.named($0) == nil }
    }

    private var before: ObjectStore { swarm.trace.before }
    private var after: ObjectStore { swarm.store }

    var findings: [RehearsalReport.Finding] {
        let volumes: [TrackedVolume] = before.volumes.all.filter { $0.hasData && principal.covers(stack: $0.stack) }
        return swarm.trace.writers.pairs.compactMap(finding) + swarm.trace.written.sorted().flatMap(losses)
            + volumes.compactMap(fate) + volumes.compactMap(lostBackup)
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
        return RehearsalReport.Finding(
            pair.hasData ? .harm : .note, .secondWriter, services: Set(own).sorted(),
            pair.hasData ? "\(text), which can corrupt its data. Unless they are made for that, \(remedy)" : text)
    }

    private func losses(of name: String) -> [RehearsalReport.Finding] {
        guard let new = after.services.named(name) else { return [] }
        var texts: [String] = risks.losses(of: new, facts.after)
        let mounted: [String: [MountVerdict]] = Dictionary(
            grouping: MountJudge(new, facts.after).verdicts(), by: \.path)
        for old in before.services.named(name).map({ [$0] }) ?? predecessors(of: new) {
            let nodes: Set<ObjectID> = Set(before.servingTasks(of: old.spec.name).compactMap(\.nodeID))
            let mayLeave: Bool = mayRun(new, outside: nodes)
            for verdict in MountJudge(old, facts.before).verdicts()
            where verdict.holdsData && verdict.fate != .lostWithTask {
                guard !nodes.isEmpty || before.volumes[verdict.source]?.hasData == true else { continue }
                let same: MountVerdict? = mounted[verdict.path]?.first
                // `DataRisks` has compared the paths that one service has before and after.
                guard same == nil || old.spec.name != name else { continue }
                if same?.source != verdict.source {
                    texts.append(
                        "service \(name): the new tasks do not have \(verdict.subject) at \(verdict.path). "
                            + "Its data is kept"
                    )
                } else if verdict.fate == .eachNode, mayLeave {
                    let names: [String] = nodes.compactMap { before.nodes[$0]?.displayName }.sorted()
                    texts.append(
                        "service \(name) can start on another node, without the data that \(verdict.subject) has on "
                            + "\(Wording.list(names)). Add a placement constraint")
                }
            }
        }
        return texts.map { RehearsalReport.Finding(.harm, .dataLoss, services: [name], $0) }
    }

    /// The services with the same image that a new one takes the place of.
    private func predecessors(of new: Service) -> [Service] {
        func image(_ service: Service) -> String? {
            ImageReference(service.spec.taskTemplate.containerSpec?.image ?? "")?.repository
        }
        func targets(_ service: Service) -> Set<String> { Set(service.spec.writableStorage.map(\.target)) }
        let own: Set<String> = targets(new)
        guard !own.isEmpty else { return [] }
        return Set(removed + new.spec.awaitedServices).sorted().compactMap(before.services.named).filter {
            $0.stack == new.stack && image($0) == image(new) && !targets($0).isDisjoint(with: own)
        }
    }

    private func mayRun(_ service: Service, outside nodes: Set<ObjectID>) -> Bool {
        !service.spec.isGlobal
            && after.nodes.sorted.contains {
                !nodes.contains($0.id) && $0.spec.availability == "active"
                    && $0.satisfies(service.spec.taskTemplate.placement)
            }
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
