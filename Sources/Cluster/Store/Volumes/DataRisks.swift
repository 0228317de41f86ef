import SwarmCore
package import SwarmModel

/// The warnings of a change that puts data at risk. They compare the mounts' verdicts before and after it.
package struct DataRisks {
    private let store: ObjectStore
    private let principal: Principal

    /// `store` is the state before the change.
    package init(in store: ObjectStore, for principal: Principal) { (self.store, self.principal) = (store, principal) }

    /// For a new or changed service, and for those that share a volume with it. `after` has the change.
    package func warnings(about service: Service, in after: ObjectStore) -> [String] {
        let names: [String] = after.volumes.mounts(of: service.id).map { $0.name(inSlot: 1) }
        let others: Set<ObjectID> = Set(names.flatMap(after.volumes.users(of:)).map(\.service))
            .union(after.sidecars(of: service).map(\.id))
        let neighbours: [Service] = others.subtracting([service.id]).sorted().compactMap { after.services[$0] }
        return ([service] + neighbours.filter(isVisible)).flatMap { new -> [String] in
            let verdicts: [MountVerdict] = MountJudge(new, in: after).verdicts()
            guard let old = store.services[new.id] else { return verdicts.flatMap(\.warnings) }
            let former: [MountVerdict] = MountJudge(old, in: store).verdicts()
            let known: Set<String> = Set(former.flatMap(\.warnings))
            return losses(from: (old, former), to: (new, verdicts))
                + verdicts.flatMap(\.warnings).filter { !known.contains($0) }
        }
    }

    /// Those of a changed service's warnings that tell of data which its tasks no longer get.
    package func losses(of service: Service, in after: ObjectStore) -> [String] {
        guard let old = store.services.named(service.spec.name) else { return [] }
        return losses(
            from: (old, MountJudge(old, in: store).verdicts()), to: (service, MountJudge(service, in: after).verdicts())
        )
    }

    private func losses(from old: (Service, [MountVerdict]), to new: (Service, [MountVerdict])) -> [String] {
        old.1.filter(\.holdsData).compactMap { verdict in
            loss(of: verdict, becoming: new.1.first { $0.path == verdict.path }, from: old.0, to: new.0)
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
            for verdict in MountJudge(service, in: store).verdicts() where verdict.holdsData {
                guard verdict.fate == .eachNode || verdict.kind == .image && !service.spec.isJob,
                    store.followers(ofVolume: verdict.source).isEmpty || store.volumes[verdict.source]?.node != node.id
                else { continue }
                warnings.append("service \(verdict.service): " + Self.stays(verdict, on: [node.displayName]))
            }
        }
        return warnings
    }

    private func loss(of old: MountVerdict, becoming new: MountVerdict?, from: Service, to: Service) -> String? {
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
        guard from.spec.taskTemplate != to.spec.taskTemplate || from.spec.options.needsNewTasks(for: to.spec.options)
        else { return nil }
        let nodes: [Node] = store.tasks(ofService: from.id).filter { $0.status.state == .running }
            .compactMap { store.nodes[$0.nodeID ?? ""] }
        guard !nodes.isEmpty || record?.hasData == true else { return nil }
        if old.fate == .lostWithTask {
            guard !to.spec.isJob else { return nil }
            return "the new tasks start without the data of \(old.subject), which is deleted with the old tasks' "
                + "containers. `swarmctl cp` can save it until then"
        }
        if let new, !isSame {
            return "\(new.subject) takes the place of \(old.subject) at \(old.path), and no data is copied"
        }
        let left: [String] = nodes.filter { !$0.satisfies(to.spec.taskTemplate.placement) }.map(\.displayName)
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
