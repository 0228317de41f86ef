import Store
import SwarmCore
import SwarmModel

/// What a pending task's tracked volumes mean for its placement.
struct TaskVolumes {
    enum Rule {
        /// No data binds the task, or its service gives that data up.
        case anywhere(preferred: ObjectID?)
        /// `mayReturn` lets it start on a node that it should leave, because the move has failed.
        case withData(on: ObjectID, mayReturn: Bool)
        /// The node is the target of a move.
        case arriving(on: ObjectID)
        /// A host folder keeps it on that node, even if that is drained.
        case bound(FolderHomes.Home)
        case waits(VolumeWait, String)
    }

    private let task: SwarmTask
    private let service: Service
    private let names: [String]
    /// The volume that messages name, and its node.
    private(set) var subject: String
    private(set) var owner: ObjectID?
    private(set) var rule: Rule = .anywhere(preferred: nil)
    /// A user has given the data up, so nothing waits for its former node.
    private(set) var isGivenUp: Bool = false

    /// Nil if the task has no tracked volume, and is bound to no folder.
    init?(of task: SwarmTask, in store: ObjectStore) {
        guard let id = task.serviceID, let slot = task.slot,
            task.spec.containerSpec?.mounts?.isEmpty == false || task.sidecars != nil || store.volumes.slots.has(id),
            let own = store.services[id]
        else { return nil }
        let parent: Service? = store.parent(of: own.spec)
        let names: [String] =
            parent == nil
            ? store.trackedVolumes(of: own, slot: slot, in: task.spec).filter {
                store.volumes[$0]?.isFor(task) != false
            }
            : store.trackedVolumes(ofCommand: own)
        let home: FolderHomes.Home? = store.home(of: own, slot: slot, in: task.spec)
        guard let first = names.first ?? home?.subject else { return nil }
        (self.task, self.service, self.names, subject) = (task, parent ?? own, names, first)
        rule = names.isEmpty ? .anywhere(preferred: nil) : findRule(in: store)
        rule = rule(with: home, in: store)
        if parent != nil { rule = ruleForCommand(in: store) }
    }

    /// Volumes can come to a folder, but a folder cannot come to them.
    private mutating func rule(with home: FolderHomes.Home?, in store: ObjectStore) -> Rule {
        switch (rule, home) {
        case (.anywhere, let home?):
            owner = home.node
            return .bound(home)
        case (.withData(let node, _), let home?):
            return node == home.node
                ? .bound(home) : .waits(.needsMove, "is not on \(home.hostname) with \(home.subject)")
        case (.withData(let node, _), nil) where store.nodes[node]?.spec.availability != "active":
            return store.home(holding: names, on: node).map(Rule.bound) ?? rule
        default: return rule
        }
    }

    /// A one-off command goes where its service would, but takes part in no move, and gives no data up.
    private func ruleForCommand(in store: ObjectStore) -> Rule {
        switch rule {
        case .arriving: return .waits(.temporary, "is being moved")
        case .anywhere where names.contains { store.volumes[$0].map(store.isBinding) == true }:
            return .waits(.dataLost, "is out of reach: see `swarmctl volume status \(subject)`")
        case .anywhere, .withData, .bound, .waits: return rule
        }
    }

    /// The node to which a one-off command is tied in place of the one that had the data when it was given.
    var nodeOfCommand: ObjectID? {
        if case .withData(let node, _) = rule, service.id != task.serviceID { node } else { nil }
    }

    /// A pending task's error.
    func message(_ cause: String) -> String { "no suitable node (volume \(subject) \(cause))" }

    private mutating func findRule(in store: ObjectStore) -> Rule {
        guard store.volumes.survey == nil else {
            return .waits(.temporary, "may have moved since the swarm's backup; waiting for the nodes' reports")
        }
        for name in names {
            guard let operation = store.volumes.activeOperation(on: name), operation.action != .move else { continue }
            subject = name
            let isInPlace: Bool = store.volumes[name].map { store.isBinding($0) && !store.isLost($0) } ?? false
            guard operation.excludesTasks || !isInPlace else { continue }
            return .waits(.temporary, operation.action == .backup ? "is being backed up" : "is being restored")
        }
        let records: [TrackedVolume] = names.compactMap { store.volumes[$0] }
        if let move = names.compactMap(store.volumes.activeOperation(on:)).first(where: { $0.action == .move }) {
            let moving: Set<String> = Set(move.names)
            subject = names.first(where: moving.contains) ?? subject
            // A volume that the task has gained since the move began would start empty on the target.
            let apart: TrackedVolume? = records.first { record in
                !moving.contains(record.name)
                    && (store.isBinding(record) && (record.node != move.node || record.isMissing)
                        || store.volumes.activeOperation(on: record.name)?.action == .move)
            }
            return apart.map { .waits(.needsMove, "is moving without volume \($0.name)") } ?? .arriving(on: move.node)
        }
        var (binding, found): ([TrackedVolume], ObjectID?) = ([], nil)
        for record in records {
            if record.candidateNodes == [], !record.isExternal {
                subject = record.name
                return .waits(
                    .dataLost,
                    "waits for its data: copy it to a node and run `swarmctl volume adopt --node NODE \(subject)`, or "
                        + "run `swarmctl volume start-empty \(subject)`")
            }
            let candidates: [Node] = store.candidates(for: record, suiting: service)
            found = found ?? candidates.first?.id
            guard candidates.count > 1, store.lossPolicy(ofVolume: record.name) == .wait else { continue }
            subject = record.name
            return .waits(
                .dataLost,
                "has data on \(candidates.map(\.displayName).sorted().joined(separator: ", ")): choose with "
                    + "`swarmctl volume adopt --node NODE \(subject)`, or run `swarmctl volume start-empty \(subject)`")
        }
        for record in records where store.isBinding(record) {
            let verdict = LossVerdict(of: record, in: store)
            if verdict.allows(.startEmpty), store.lossPolicy(of: service, for: record) == .startEmpty { continue }
            (subject, owner) = (record.name, record.node)
            if verdict.isTimed, verdict.policy == .startEmpty, let text = verdict.text {
                return .waits(.temporary, "is on \(record.hostname), which is not available: \(text)")
            }
            guard verdict.hold == .inReach || verdict.isTimed && !store.isLost(record) else {
                return .waits(.dataLost, Self.choices(for: record, in: store))
            }
            binding.append(record)
        }
        isGivenUp = records.contains { $0.origin == .empty && !$0.hasData }
        guard let last = binding.last, let node = last.node else {
            return .anywhere(preferred: found ?? records.first { !$0.hasData }?.node ?? nodeOfReader(in: store))
        }
        if let other = binding.first(where: { $0.node != node }) {
            return .waits(.needsMove, "is on \(last.hostname), and volume \(other.name) on \(other.hostname)")
        }
        // A task that replaces a running one has no reason to start where it should not.
        let mayReturn: Bool = binding.contains { $0.moveFailure?.returningServices.contains(service.id) == true }
        return .withData(on: node, mayReturn: mayReturn && !task.isReplacing)
    }

    static func choices(for record: TrackedVolume, in store: ObjectStore) -> String {
        let state: String =
            record.isMissing
            ? "is gone from \(record.hostname)"
            : "is on \(record.hostname), which \(store.nodes.contains(record.node ?? "") ? "is lost" : "was removed")"
        let verdict = LossVerdict(of: record, in: store)
        if record.restoreObstacle == nil, verdict.policy == .restore, verdict.isTimed || verdict.hold == nil {
            return "\(state): \(verdict.text ?? "its newest backup is about to be restored")"
        }
        let obstacle: String =
            verdict.text.map { "; " + $0 } ?? record.restoreObstacle.map { ", and is not restored because " + $0 } ?? ""
        return "\(state)\(obstacle): wait for it, or run `swarmctl volume restore \(record.name)` or "
            + "`swarmctl volume start-empty \(record.name)`"
    }

    /// A service that only reads a volume makes no record, and may have started before its writer.
    private func nodeOfReader(in store: ObjectStore) -> ObjectID? {
        var seen: Set<ObjectID> = [service.id]
        for name in names {
            for user in store.volumes.users(of: name) where !seen.contains(user.service) {
                guard let other = store.services[user.service], store.follows(other, volume: name) else { continue }
                seen.insert(other.id)
                if let task = store.tasks(ofService: other.id).first(where: \.takesRoom) { return task.nodeID }
            }
        }
        return nil
    }

    /// Records that the volumes are on the task's node, unless they are on their way there. Returns the task's claims.
    func claim(on node: Node, in draft: inout StoreDraft) -> [VolumeClaim] {
        var claims: [VolumeClaim] = []
        let stack: String? = service.spec.labels?[StackLabel.namespace]
        for name in names {
            var record: TrackedVolume =
                draft.store.volumes[name]
                ?? TrackedVolume(name: name, stack: stack, copy: VolumeCopy(id: task.id), origin: .existing)
            if draft.store.volumes[name] == nil, service.spec.options.hasPrimaryProbe { record.isBehind = true }
            if draft.store.volumes[name] == nil { draft.noteMember(in: &record, for: task, of: service, on: node.id) }
            record.append(service.spec.name, to: \.services)
            if record.stack == nil, let stack, name.hasPrefix(stack + "_") { record.stack = stack }
            if let move = draft.store.volumes.activeOperation(on: name), move.action == .move {
                var claim: VolumeClaim = record.claim
                claim.copy = record.copy.successor(id: move.id)
                claim.origin = .staged
                claims.append(claim)
            } else {
                bring(&record, to: node)
                claims.append(record.claim)
            }
            draft.put(record)
        }
        return claims
    }

    /// The data is given up only here, once a node takes the task. Until then its own node may still return.
    private func bring(_ record: inout TrackedVolume, to node: Node) {
        guard record.node != node.id || record.isMissing else { return }
        if record.hasData {
            record.replaceCopy(with: record.copy.successor(id: task.id), origin: .failover, on: node, hasData: false)
            record.movedCopies = []
        } else {
            // The former node may have prepared that copy.
            if record.node != nil { record.copy.id = task.id }
            record.setOwner(node)
        }
    }
}
