package import Store
import SwarmCore
package import SwarmModel

/// Derives what nodes have to do about volumes from the store.
package struct VolumeDispatch {
    private let store: ObjectStore

    package init(_ store: ObjectStore) { self.store = store }

    /// The store must hold what the report says, and be no older than the report.
    package func orders(for node: ObjectID, after report: VolumeReport) -> VolumeOrders {
        var orders = VolumeOrders()
        orders.unconfirmed = store.volumes.owned(by: node).filter(Self.awaitsConfirmation).map(\.claim)
        for (name, held) in report.held.sorted(by: { $0.key < $1.key }) {
            if let record = store.volumes[name], record.slot?.isReleased == true, record.node == node {
                orders.isSettled = false
                orders.outdated.append(.init(name: name, copy: held.copy, wasMoved: record.database?.isCache == true))
                continue
            }
            guard let record = store.volumes[name], record.copy.lineage == held.copy.lineage, record.node != node,
                record.separateServices.isEmpty, !store.volumes.hasSeveralWriters(name)
            else { continue }
            orders.isSettled = false
            // Nothing is set aside before its successor is in place.
            guard record.copy != held.copy, record.origin == nil, store.volumes.survey == nil else { continue }
            orders.outdated.append(
                .init(name: name, copy: held.copy, wasMoved: record.movedCopies.contains(held.copy.id)))
        }
        orders.deletable = report.expired.filter(hasSoundSuccessor)
        orders.expendable = report.moved?.filter(hasSoundSuccessor)
        orders.forgotten = report.removed.filter { store.volumes[$0.key]?.copy.id != $0.value }.keys.sorted()
        if orders.forgotten.count < report.removed.count { orders.isSettled = false }
        for operation in active {
            if operation.node == node { orders.jobs.append(job(for: operation)) }
            guard operation.action == .move, operation.volumes.contains(where: { $0.source == node }) else { continue }
            orders.outgoing.append(operation)
        }
        return orders
    }

    private var active: [VolumeOperation] { store.volumes.activeOperations + store.volumes.activeVerifications }

    /// Once the data has been given up, a moved copy may be the last one with it.
    private func hasSoundSuccessor(_ name: String) -> Bool {
        guard let record = store.volumes[name] else { return store.volumes.users(of: name).isEmpty }
        return !record.movedCopies.isEmpty && record.origin == nil && !record.isMissing
            && store.nodes[record.node ?? ""]?.status.state == "ready"
    }

    /// No retention removes a snapshot that is being read, or the last verified one while verifications fail.
    package func sparedSnapshots(of names: [String]) -> [String] {
        let doubted: [TrackedVolume] = names.compactMap { store.volumes[$0] }.filter { $0.failedVerification != nil }
        return active.compactMap(\.restore?.snapshot) + doubted.compactMap(\.lastVerification?.snapshot)
    }

    private func subject(of operation: VolumeOperation) -> VerificationSubject? {
        guard let settings = operation.verification, let service = store.services[settings.service] else { return nil }
        var task = SwarmTask(
            id: operation.id, spec: service.spec.taskTemplate, serviceID: service.id, slot: settings.slot,
            nodeID: operation.node)
        (task.serviceName, task.serviceLabels) = (service.spec.name, service.spec.labels)
        task.registryAuth = LoginScope.login(service.registryAuth, for: service.spec)
        task.imageRule = service.imageRule
        task.isRestricted = service.isRestricted
        return VerificationSubject(
            task: task, secrets: (task.spec.containerSpec?.secrets ?? []).compactMap { store.secrets[$0.secretID] },
            configs: (task.spec.containerSpec?.configs ?? []).compactMap { store.configs[$0.configID] })
    }

    private func job(for operation: VolumeOperation) -> VolumeJob {
        var job = VolumeJob(operation, swarmID: store.cluster?.snapshotHost ?? "")
        if let name = operation.backup?.target ?? operation.restore?.target {
            job.target = try? store.resource(ofKind: BackupTarget.kind, named: name)?.spec.payload(
                as: BackupTarget.self)
        }
        for name in operation.names where operation.action == .backup {
            job.histories[name] = store.volumes[name]?.history
        }
        if operation.action == .backup { job.spared = sparedSnapshots(of: operation.names) }
        job.subject = subject(of: operation)
        if operation.action == .restore, let name = operation.names.first {
            job.labels = store.volumes.users(of: name).first?.mount.labels ?? [:]
            job.labels[StackLabel.namespace] = operation.stack
        }
        for case let node? in operation.volumes.map({ store.nodes[$0.source ?? ""] }) where operation.action == .move {
            job.sourceAddresses[node.id] = node.managerStatus?.addr ?? node.status.addr
        }
        return job
    }

    /// The ready nodes that owe the swarm a report.
    package var awaitedNodes: Set<ObjectID> {
        let working: [ObjectID] = active.filter { $0.result == nil }.map(\.node)
        let owners: [ObjectID] = store.volumes.all.filter(Self.awaitsNode).compactMap(\.node)
        return Set(working + owners + (store.volumes.survey?.awaitedNodes ?? []))
            .filter { store.nodes[$0]?.status.state == "ready" }
    }

    /// The nodes whose orders a commit has changed. The store is the one after it.
    package func nodes(concernedBy commit: Commit) -> Set<ObjectID> {
        var nodes: Set<ObjectID> = []
        for change in commit.changes {
            if case .node(let new)? = change.after, case .node(let old)? = change.before, store.volumes.count > 0,
                new.status.state == "ready", old.status.state != "ready"
            {
                nodes.insert(new.id)
            }
            guard case .resource(let resource)? = change.after else { continue }
            if let operation = store.volumes.operation(id: resource.id), operation.result == nil || !operation.isActive
            {
                nodes.formUnion([operation.node] + operation.volumes.compactMap(\.source))
            } else if resource.spec.kind == TrackedVolume.kind,
                let record = try? resource.spec.payload(as: TrackedVolume.self), Self.awaitsNode(record),
                let node = record.node
            {
                nodes.insert(node)
            }
            // A copy that has been replaced should leave the containers' sight at once.
            guard case .resource(let old)? = change.before, old.spec.kind == TrackedVolume.kind,
                let former = try? old.spec.payload(as: TrackedVolume.self), former.origin == .staged
            else { continue }
            nodes.formUnion(store.volumes.operation(id: former.copy.id)?.volumes.compactMap(\.source) ?? [])
        }
        return nodes.filter { store.nodes[$0]?.status.state == "ready" }
    }

    /// Of a node's volumes, those that a service names, in any slot, or that an operation works on.
    package func named(among names: [String], on node: Node) -> [String] {
        var mounts: MountIndex = MountIndex()
        store.services.forEach { mounts.replace(mountsOf: $0.id, with: VolumeMount.all(of: $0, on: node)) }
        return names.filter { name in
            store.volumes.activeOperation(on: name) != nil || !mounts.users(of: name).isEmpty
                || store.volumes[name]?.slot.map { $0.namedVolume == nil || store.services.contains($0.serviceID) }
                    == true
        }
    }

    private static func awaitsNode(_ record: TrackedVolume) -> Bool {
        awaitsConfirmation(record) || record.slot?.isReleased == true
    }

    /// A copy without data is prepared by its first task.
    private static func awaitsConfirmation(_ record: TrackedVolume) -> Bool {
        record.origin != nil && record.hasData && !record.isExternal && !record.isMissing
    }
}
