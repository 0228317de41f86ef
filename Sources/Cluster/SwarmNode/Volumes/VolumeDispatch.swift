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
            guard let record = store.volumes[name], record.copy.lineage == held.copy.lineage, record.node != node,
                record.separateServices.isEmpty, !store.volumes.hasSeveralWriters(name)
            else { continue }
            orders.isSettled = false
            // Nothing is set aside before its successor is in place.
            guard record.copy != held.copy, record.origin == nil, store.volumes.survey == nil else { continue }
            orders.outdated.append(
                .init(name: name, copy: held.copy, wasMoved: record.movedCopies.contains(held.copy.id)))
        }
        orders.deletable = report.expired.filter { name in
            guard let record = store.volumes[name] else { return store.volumes.users(of: name).isEmpty }
            // Once the data has been given up, a moved copy may be the last one with it.
            return !record.movedCopies.isEmpty && record.origin == nil && !record.isMissing
                && store.nodes[record.node ?? ""]?.status.state == "ready"
        }
        orders.forgotten = report.removed.filter { store.volumes[$0.key]?.copy.id != $0.value }.keys.sorted()
        if orders.forgotten.count < report.removed.count { orders.isSettled = false }
        for operation in store.volumes.activeOperations {
            if operation.node == node { orders.jobs.append(job(for: operation)) }
            guard operation.action == .move, operation.volumes.contains(where: { $0.source == node }) else { continue }
            orders.outgoing.append(operation)
        }
        return orders
    }

    private func job(for operation: VolumeOperation) -> VolumeJob {
        var job = VolumeJob(operation, swarmID: store.cluster?.id ?? "")
        if let name = operation.backup?.target ?? operation.restore?.target {
            job.target = try? store.resource(ofKind: BackupTarget.kind, named: name)?.spec.payload(
                as: BackupTarget.self)
        }
        for name in operation.names where operation.action == .backup {
            job.histories[name] = store.volumes[name]?.history
        }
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
        let working: [ObjectID] = store.volumes.activeOperations.filter { $0.result == nil }.map(\.node)
        let owners: [ObjectID] = store.volumes.all.filter(Self.awaitsConfirmation).compactMap(\.node)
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
                let record = try? resource.spec.payload(as: TrackedVolume.self), Self.awaitsConfirmation(record),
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
        var mounts: [VolumeMount] = []
        store.services.forEach { mounts += VolumeMount.all(of: $0, on: node) }
        return names.filter { name in
            store.volumes.activeOperation(on: name) != nil || mounts.contains { $0.matches(name) }
        }
    }

    /// A copy without data is prepared by its first task.
    private static func awaitsConfirmation(_ record: TrackedVolume) -> Bool {
        record.origin != nil && record.hasData && !record.isExternal && !record.isMissing
    }
}
