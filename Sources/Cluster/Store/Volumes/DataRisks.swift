import SwarmCore
package import SwarmModel

/// The warnings of a change that puts data at risk. They compare the mounts' verdicts before and after it.
package struct DataRisks {
    /// Of tasks that a change replaces: whether any runs, and the nodes that they have to leave.
    private typealias Replaced = (isRunning: Bool, left: [String])

    /// A change is checked for its effect on this many users of each volume, and on this many services in all.
    private static let maximumUsers: Int = 8
    private static let maximumNeighbours: Int = 64

    private let before: VolumeFacts
    private let principal: Principal
    private var store: ObjectStore { before.store }

    /// `store` is the state before the change.
    package init(in store: ObjectStore, for principal: Principal) {
        (before, self.principal) = (VolumeFacts(store), principal)
    }

    /// For a new or changed service, and for those that share a volume with it. `after` has the change.
    package func warnings(about service: Service, in after: ObjectStore) -> [String] {
        warnings(about: [service], VolumeFacts(after))
    }

    /// The same for several services, which judges each service once.
    package func warnings(about services: [Service], _ after: VolumeFacts) -> [String] {
        var seen: Set<ObjectID> = []
        let all: [Service] = services.flatMap { [$0] + neighbours(of: $0, in: after.store) }
        return all.filter { seen.insert($0.id).inserted }.flatMap { new -> [String] in
            let verdicts: [MountVerdict] = MountJudge(new, after).verdicts()
            guard let old = store.services[new.id] else { return verdicts.flatMap(\.warnings) }
            let former: [MountVerdict] = MountJudge(old, before).verdicts()
            let known: Set<String> = Set(former.flatMap(\.warnings))
            return losses(from: (old, former), to: (new, verdicts))
                + verdicts.flatMap(\.warnings).filter { !known.contains($0) }
        }
    }

    /// Those of a changed service's warnings that tell of data which its tasks no longer get.
    package func losses(of service: Service, _ after: VolumeFacts) -> [String] {
        guard let old = store.services.named(service.spec.name) else { return [] }
        return losses(
            from: (old, MountJudge(old, before).verdicts()), to: (service, MountJudge(service, after).verdicts()))
    }

    /// In the order of their IDs.
    private func neighbours(of service: Service, in after: ObjectStore) -> [Service] {
        var others: Set<ObjectID> = []
        for name in Set(after.volumes.mounts(of: service.id).map { $0.name(inSlot: 1) }) {
            var count: Int = 0
            for user in after.volumes.users(of: name) where user.service != service.id {
                guard after.services[user.service].map(isVisible) == true else { continue }
                others.insert(user.service)
                count += 1
                if count == Self.maximumUsers { break }
            }
        }
        let sidecars: [ObjectID] = after.sidecars(of: service).filter(isVisible).map(\.id)
        return Set(others.sorted().prefix(Self.maximumNeighbours) + sidecars).sorted().compactMap { after.services[$0] }
    }

    private func losses(from old: (Service, [MountVerdict]), to new: (Service, [MountVerdict])) -> [String] {
        let byPath: [String: MountVerdict] = Dictionary(new.1.map { ($0.path, $0) }) { first, _ in first }
        let (from, to): (ServiceSpec, ServiceSpec) = (old.0.spec, new.0.spec)
        var replaced: Replaced?
        if from.taskTemplate != to.taskTemplate || from.options.needsNewTasks(for: to.options) {
            let running: [SwarmTask] = store.tasks(ofService: old.0.id).filter { $0.status.state == .running }
            let nodes: [Node] = Set(running.compactMap(\.nodeID)).compactMap { store.nodes[$0] }
            replaced = (!nodes.isEmpty, nodes.filter { !$0.satisfies(to.taskTemplate.placement) }.map(\.displayName))
        }
        return old.1.filter(\.holdsData).compactMap { verdict in
            loss(of: verdict, becoming: byPath[verdict.path], of: new.0, replaced)
        }.map { "service \(new.0.spec.name): \($0)" }
    }

    /// For a node that is about to be removed, or else drained.
    package func warnings(about node: Node, isRemoval: Bool) -> [String] {
        let owned: [TrackedVolume] = store.volumes.owned(by: node.id).filter {
            isRemoval && $0.hasData && !$0.isExternal && !$0.isMissing && principal.covers(stack: $0.stack)
        }
        var warnings: [String] = owned.map { volume in
            let backup: String =
                volume.lastGoodBackup.map { "was last backed up at \($0.startedAt.inWholeSeconds)" } ?? "has no backup"
            return "volume \(volume.name) has its data only on \(node.displayName), and \(backup). Keep that disk: the "
                + "volume returns if the node joins again"
        }
        var ids: Set<ObjectID> = []
        store.forEachTask(onNode: node.id) { task in
            if isRemoval || task.desiredState <= .complete, let id = task.serviceID { ids.insert(id) }
        }
        for service in ids.sorted().compactMap({ store.services[$0] }) where isVisible(service) {
            guard isRemoval || !service.spec.isGlobal && !service.spec.options.placementSticky else { continue }
            for verdict in MountJudge(service, before).verdicts() where verdict.holdsData {
                guard verdict.fate == .eachNode || verdict.kind == .image && !service.spec.isJob,
                    store.volumes[verdict.source]?.node != node.id
                        || before.backups.followers(ofVolume: verdict.source).isEmpty
                else { continue }
                warnings.append("service \(verdict.service): " + Self.stays(verdict, on: [node.displayName]))
            }
        }
        return warnings
    }

    private func loss(of old: MountVerdict, becoming new: MountVerdict?, of to: Service, _ replaced: Replaced?)
        -> String?
    {
        let record: TrackedVolume? = old.kind == .volume ? store.volumes[old.source] : nil
        let isSame: Bool = new?.source == old.source && new?.kind == old.kind
        if old.fate == .followsTask, record?.hasData == true, isSame, let new, new.fate == .eachNode {
            return "\(old.subject) no longer follows its tasks and is not backed up, because \(new.fateReason)"
        }
        if old.fate == .eachNode, isSame, new?.fate == .followsTask, let record, record.hasData,
            store.lossPolicy(of: to) == .wait
        {
            return "the remaining task uses the copy of \(old.subject) on \(record.hostname). To use another node's, "
                + "scale to 0 and run `swarmctl volume adopt`"
        }
        guard let (isRunning, left) = replaced, isRunning || record?.hasData == true else { return nil }
        if old.fate == .lostWithTask {
            guard !to.spec.isJob else { return nil }
            return "the new tasks start without the data of \(old.subject), which is deleted with the old tasks' "
                + "containers. `swarmctl cp` can save it until then"
        }
        if let new, !isSame {
            return "\(new.subject) takes the place of \(old.subject) at \(old.path), and no data is copied"
        }
        return new?.fate == .eachNode && !left.isEmpty && !to.spec.isGlobal ? Self.stays(old, on: left) : nil
    }

    private static func stays(_ verdict: MountVerdict, on nodes: [String]) -> String {
        "tasks on other nodes do not get the data that \(verdict.subject) has on "
            + "\(Set(nodes).sorted().prefix(10).joined(separator: ", ")), because \(verdict.fateReason)"
    }

    private func isVisible(_ service: Service) -> Bool {
        principal.covers(stack: service.spec.labels?[StackLabel.namespace])
    }
}
