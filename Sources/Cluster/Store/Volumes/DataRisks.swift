import SwarmCore
package import SwarmModel

/// The warnings of a change that puts data at risk. They compare the mounts' verdicts before and after it.
package struct DataRisks {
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

    /// For new or changed services, and for those that share a volume with them. `after` has the change.
    package func warnings(about services: [Service], _ after: VolumeFacts, withHarms: Bool = true) -> [String] {
        let all: [Service] = services.flatMap { [$0] + neighbours(of: $0, in: after.store) }
        let change = DataChange(from: before, to: after, for: principal)
        let harms: [String] = withHarms ? services.flatMap { change.harms(of: $0) }.map(\.text) : []
        let others: [String] = all.withoutRepeats(by: \.id).flatMap { new -> [String] in
            let verdicts: [MountVerdict] = MountJudge(new, after).verdicts()
            guard let old = store.services[new.id] else { return verdicts.flatMap(\.warnings) }
            let former: [MountVerdict] = MountJudge(old, before).verdicts()
            let known: Set<String> = Set(former.flatMap(\.warnings))
            return losses(from: (old, former), to: (new, verdicts))
                + verdicts.flatMap(\.warnings).filter { !known.contains($0) }
        }
        return harms + others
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

    /// What the change risks, short of a ``DataHarm``.
    private func losses(from old: (Service, [MountVerdict]), to new: (Service, [MountVerdict])) -> [String] {
        let byPath: [String: MountVerdict] = Dictionary(new.1.map { ($0.path, $0) }) { first, _ in first }
        let (from, to): (ServiceSpec, ServiceSpec) = (old.0.spec, new.0.spec)
        var hosts: [Node] = []
        if !from.taskTemplate.meansSame(as: to.taskTemplate) || from.options.needsNewTasks(for: to.options) {
            let running: [SwarmTask] = store.tasks(ofService: old.0.id).filter { $0.status.state == .running }
            hosts = Set(running.compactMap(\.nodeID)).compactMap { store.nodes[$0] }
        }
        return old.1.filter(\.holdsData).compactMap { (verdict: MountVerdict) -> String? in
            guard let next = byPath[verdict.path], next.source == verdict.source else { return nil }
            return loss(of: verdict, becoming: next, of: new.0, replacingTasksOn: hosts)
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
            for verdict in MountJudge(service, before).verdicts() where verdict.holdsData {
                guard let text = warning(about: verdict, of: service, on: node, isRemoval: isRemoval) else { continue }
                warnings.append("service \(verdict.service): " + text)
            }
        }
        return warnings
    }

    private func warning(about verdict: MountVerdict, of service: Service, on node: Node, isRemoval: Bool) -> String? {
        if let home = verdict.boundNode {
            guard [node.id, node.displayName].contains(home) else { return nil }
            let effect: String = isRemoval ? "waits for" : "keeps running on"
            return "its task \(effect) \(node.displayName), where it has written to \(verdict.subject). Copy that "
                + "folder to another node, and run `swarmctl service reassign \(verdict.service)`"
        }
        guard verdict.fate == .eachNode,
            store.volumes[verdict.source]?.node != node.id || before.backups.followers(ofVolume: verdict.source).isEmpty
        else { return nil }
        // A node of release 0.5 neither reports what a task writes, nor hands a replica's copy over.
        let isReported: Bool = node.description.isOfNewestLevel
        guard verdict.kind == .volume || verdict.hasData == true || !isReported else { return nil }
        if !isRemoval {
            let users: [VolumeIndex.User] = store.volumes.users(of: verdict.source)
            let isOwnCopy: Bool =
                verdict.kind == .volume && users.first?.service == service.id && users.last?.service == service.id
            guard !service.spec.isGlobal, !service.spec.options.placementSticky,
                !isOwnCopy || service.spec.isJob || !store.hasUpgradedNodes
            else { return nil }
        }
        return Self.stays(verdict, on: [node.displayName])
    }

    private func loss(
        of old: MountVerdict, becoming new: MountVerdict, of to: Service, replacingTasksOn hosts: [Node]
    ) -> String? {
        let record: TrackedVolume? = old.kind == .volume ? store.volumes[old.source] : nil
        if old.fate == .eachNode, new.fate == .followsTask, let record, record.hasData,
            store.lossPolicy(of: to) == .wait
        {
            return "the remaining task uses the copy of \(old.subject) on \(record.hostname). To use another node's, "
                + "scale to 0 and run `swarmctl volume adopt`"
        }
        if old.fate == .lostWithTask {
            guard !hosts.isEmpty, !to.spec.isJob, !ContainerPath.isTemporary(old.path) else { return nil }
            return "the new tasks start without the data of \(old.subject), which is deleted with the old tasks' "
                + "containers. `swarmctl cp` can save it until then"
        }
        guard new.fate == .eachNode, old.boundNode == nil, !to.spec.isGlobal else { return nil }
        let left: [Node] = hosts.filter { node in
            !node.satisfies(to.spec.taskTemplate.placement)
                && (old.kind == .volume || old.hasData == true || !node.description.isOfNewestLevel)
        }
        return left.isEmpty ? nil : Self.stays(old, on: left.map(\.displayName))
    }

    private static func stays(_ verdict: MountVerdict, on nodes: [String]) -> String {
        "tasks on other nodes do not get the data that \(verdict.subject) has on "
            + "\(Set(nodes).sorted().prefix(10).joined(separator: ", ")), because \(verdict.fateReason)"
    }

    private func isVisible(_ service: Service) -> Bool {
        principal.covers(stack: service.spec.labels?[StackLabel.namespace])
    }
}
