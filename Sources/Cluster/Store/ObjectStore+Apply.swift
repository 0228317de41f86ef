import HashTreeCollections
import SwarmCore
import SwarmModel

/// Writing. Applying the same transactions at the same indexes gives the same store on every node.
extension ObjectStore {
    /// Applies each action that still holds, in order, and reports those that do not.
    ///
    /// An action is refused when it creates an id or a unique name that exists, updates an object whose
    /// stored
    /// version differs from the one it was based on, or removes what is not there. The others take effect:
    /// plans
    /// are made on snapshots, and one stale decision must not undo the rest.
    package mutating func apply(_ transaction: Transaction, at index: UInt64) -> Commit {
        var commit = Commit(index: index, time: transaction.time)
        (commit.previousIndex, commit.author) = (self.index, transaction.author)
        self.index = index
        for action in transaction.actions {
            if let change = perform(action, at: index, time: transaction.time) {
                commit.changes.append(change)
                let networks: Table<Network> = self.networks
                freed.record(change, networks: networks)
            } else {
                commit.rejected.append(action)
            }
        }
        return commit
    }

    private mutating func perform(_ action: StoreAction, at index: UInt64, time: Timestamp) -> StoreChange? {
        switch action {
        case .create(var object):
            guard self.object(object.kind, object.id) == nil, isNameFree(for: object) else { return nil }
            if object.kind == .cluster && cluster != nil { return nil }
            object.stamp(index: index, createdAt: time, updatedAt: time)
            put(object, replacing: nil)
            return StoreChange(before: nil, after: object)
        case .update(var object):
            guard let before = self.object(object.kind, object.id), before.version == object.version,
                isNameFree(for: object)
            else { return nil }
            // Only a date by a clock that was ahead is ever changed: it is taken back.
            let createdAt = object.createdAt == .zero ? before.createdAt : min(before.createdAt, object.createdAt)
            object.stamp(index: index, createdAt: createdAt, updatedAt: time)
            put(object, replacing: before)
            return StoreChange(before: before, after: object)
        case .remove(let kind, let id):
            guard let before = self.object(kind, id) else { return nil }
            take(before)
            return StoreChange(before: before, after: nil)
        }
    }

    private func isNameFree(for object: StoreObject) -> Bool {
        guard let name = object.uniqueName else { return true }
        let holder: ObjectID? =
            switch object.kind {
            case .service: services.named(name)?.id
            case .network: networks.named(name)?.id
            case .secret: secrets.named(name)?.id
            case .config: configs.named(name)?.id
            case .resource: resources.named(name)?.id
            case .cluster, .node, .task: nil
            }
        return holder == nil || holder == object.id
    }

    /// Writes an object as it is, keeping every index true.
    mutating func put(_ object: StoreObject, replacing before: StoreObject?) {
        relink(before, object)
        switch object {
        case .cluster(let cluster): self.cluster = cluster
        case .node(let node): nodes.put(node)
        case .service(let service):
            services.put(service)
            indexSidecarMounts(around: service.spec)
        case .network(let network): networks.put(network)
        case .secret(let secret): secrets.put(secret)
        case .config(let config): configs.put(config)
        case .task(let task): tasks.put(task)
        case .resource(let resource): resources.put(resource)
        }
    }

    /// Takes an object out, keeping every index true.
    mutating func take(_ object: StoreObject) {
        relink(object, nil)
        switch object.kind {
        case .cluster: cluster = nil
        case .node: nodes.remove(object.id)
        case .service: services.remove(object.id)
        case .network: networks.remove(object.id)
        case .secret: secrets.remove(object.id)
        case .config: configs.remove(object.id)
        case .task: tasks.remove(object.id)
        case .resource: resources.remove(object.id)
        }
        if case .service(let service) = object { indexSidecarMounts(around: service.spec) }
    }

    private mutating func relink(_ before: StoreObject?, _ after: StoreObject?) {
        lookups.replace(before, with: after)
        if !sidecarIndex.isEmpty { for other in companions(of: after ?? before) { noteChange(of: other, at: index) } }
        switch after ?? before {
        case .task:
            var (old, new): (TaskLinks?, TaskLinks?)
            if case .task(let task)? = before { old = TaskLinks(task) }
            if case .task(let task)? = after { new = TaskLinks(task) }
            relink(task: old, new)
            databases.replace(before, with: after)
        case .service(let service):
            var (old, new): (Set<ObjectID>, Set<ObjectID>) = ([], [])
            if case .service(let service)? = before { old = service.referencedNetworkIDs }
            if case .service(let service)? = after { new = service.referencedNetworkIDs }
            for network in old.subtracting(new) { servicesByNetwork.remove(service.id, under: network) }
            for network in new.subtracting(old) { servicesByNetwork.insert(service.id, under: network) }
            if service.spec.isJob { relinkJob(service, before, after) }
            if service.spec.isSidecar || !sidecarIndex.isEmpty {
                sidecarIndex.replace(services[service.id], with: after == nil ? nil : service)
                if let partner = partner(of: service.spec) { noteChange(of: partner.id, at: index) }
            }
            noteChange(of: service.id, at: after == nil ? nil : index)
            noteRemoval(of: service.id, isRemoved: after == nil)
            if case .service(let former)? = before, after != nil, former.spec == service.spec,
                former.registryAuth == service.registryAuth, former.volumeSharing == service.volumeSharing
            {
                return
            }
            if case .service(let former)? = before { volumes.notePrimary(former, exists: false) }
            if case .service(let new)? = after { volumes.notePrimary(new, exists: true) }
            let stored: Service? = services[service.id]
            for other in volumes.replace(service: service.id, with: after == nil ? nil : service, was: stored) {
                noteChange(of: other, at: index)
            }
            for (id, new) in ServiceUsage.changes(by: service, isRemoved: after == nil, in: self) {
                usage.set(new, of: id)
            }
        case .node(let node):
            if case .node(let new)? = after, new.status.state == "down" {
                downNodes.insert(node.id)
            } else {
                downNodes.remove(node.id)
            }
            if case .node(let former)? = before, after != nil, former.spec == node.spec { return }
            nodeSpecVersions[node.id] = after?.version.index
        case .network(let network):
            if network.spec.ingress == true { surroundingsChangedAt = index }
            for service in servicesByNetwork.unordered(network.id) { noteChange(of: service, at: index) }
        case .cluster: surroundingsChangedAt = index
        case .secret, .config: usage.replaceFile(before, with: after)
        case .resource(let resource):
            usage.replaceResource(before, with: after)
            if resource.spec.kind == ImposedRules.policyKind { surroundingsChangedAt = index }
            var former: CustomResource?
            if case .resource(let old)? = before { former = old }
            for user in volumes.replace(former, with: after == nil ? nil : resource) { noteChange(of: user, at: index) }
            guard after != nil else { return resourcesByKind.remove(resource.id, under: resource.spec.kind) }
            resourcesByKind.insert(resource.id, under: resource.spec.kind)
            guard resource.id == FeatureUse.kind else { return }
            // A record that cannot be read is from a newer release.
            featureUse = (try? resource.spec.payload(as: FeatureUse.self)) ?? .init(level: FeatureLevel(rawValue: .max))
        case nil: break
        }
    }

    /// Most changes of a task leave its service, node and networks as they are.
    private mutating func relink(task old: TaskLinks?, _ new: TaskLinks?) {
        guard let id = new?.id ?? old?.id else { return }
        wantedTasks.replace(old?.wanted, with: new?.wanted)
        if old?.serviceID != new?.serviceID {
            if let service = old?.serviceID { tasksByService.remove(id, under: service) }
            if let service = new?.serviceID { tasksByService.insert(id, under: service) }
            for case let service? in [old?.serviceID, new?.serviceID] {
                noteRemoval(of: service, isRemoved: !services.contains(service))
            }
        }
        if old?.nodeID != new?.nodeID {
            if let node = old?.nodeID { tasksByNode.remove(id, under: node) }
            if let node = new?.nodeID { tasksByNode.insert(id, under: node) }
        }
        if old?.nodeID != new?.nodeID || old?.booking != new?.booking {
            book(old, times: -1)
            book(new, times: 1)
        }
        if old?.partnerID != new?.partnerID {
            if let partner = old?.partnerID { sidecarIndex.tasks.remove(id, under: partner) }
            if let partner = new?.partnerID { sidecarIndex.tasks.insert(id, under: partner) }
        }
        if old?.attachments != new?.attachments {
            for network in old?.networkIDs ?? [] { tasksByNetwork.remove(id, under: network) }
            for network in new?.networkIDs ?? [] { tasksByNetwork.insert(id, under: network) }
        }
        if old?.state == .new { newTasks.remove(id) }
        if old?.state == .pending { pendingTasks.remove(id) }
        if new?.state == .new { newTasks.insert(id) }
        if new?.state == .pending { pendingTasks.insert(id) }
        let removals = (old?.desiredState == .remove, new?.desiredState == .remove)
        if removals.0, !removals.1 { removableTasks.remove(id) }
        if removals.1, !removals.0 { removableTasks.insert(id) }
        if let service = new?.serviceID ?? old?.serviceID, services.contains(service) {
            noteChange(of: service, at: index)
        }
    }

    private mutating func book(_ task: TaskLinks?, times sign: Int) {
        guard let node = task?.nodeID, let held = task?.booking else { return }
        var sum = booking(ofNode: node)
        sum.add(held, times: sign)
        bookings[node] = sum == NodeBooking() ? nil : sum
    }

    /// `index` is nil for a service that is removed.
    mutating func noteChange(of service: ObjectID, at index: UInt64?) {
        let former = changedAt[service]
        guard former != index else { return }
        changedAt[service] = index
        if let former { serviceChanges.remove(ServiceChange(service: service, index: former)) }
        if let index { serviceChanges.insert(ServiceChange(service: service, index: index)) }
    }

    private mutating func noteRemoval(of service: ObjectID, isRemoved: Bool) {
        if isRemoved, !tasksByService.unordered(service).isEmpty {
            removedServices.insert(service)
        } else if !removedServices.isEmpty {
            removedServices.remove(service)
        }
    }

    /// A job waits for its parents' runs, so a change of a parent is a change for its children too.
    private mutating func relinkJob(_ job: Service, _ before: StoreObject?, _ after: StoreObject?) {
        if case .service(let old)? = before {
            for name in old.spec.parentJobNames { jobsByParent.remove(job.id, under: name.lowercased()) }
        }
        for child in jobsByParent.unordered(job.spec.name.lowercased()) { noteChange(of: child, at: index) }
        guard after != nil else { return }
        for name in job.spec.parentJobNames { jobsByParent.insert(job.id, under: name.lowercased()) }
    }
}

/// What indexes know of a task; a whole one costs dozens of counts to hand on.
private struct TaskLinks {
    var id: ObjectID
    var serviceID: ObjectID?
    var nodeID: ObjectID?
    var partnerID: ObjectID?
    var attachments: [NetworkAttachment]?
    var state: TaskState
    var desiredState: TaskState
    var booking: NodeBooking?
    var wanted: WantedTaskCounts.Key?

    init(_ task: SwarmTask) {
        (booking, wanted) = (NodeBooking(task), WantedTaskCounts.Key(task))
        (id, serviceID, nodeID, partnerID) = (task.id, task.serviceID, task.nodeID, task.partnerID)
        (attachments, state, desiredState) = (task.networksAttachments, task.status.state, task.desiredState)
    }

    var networkIDs: Set<ObjectID> { Set((attachments ?? []).map(\.network.id)) }
}

extension Service {
    var referencedNetworkIDs: Set<ObjectID> {
        let attachments = (spec.taskTemplate.networks ?? []) + (spec.networks ?? [])
        return Set(attachments.compactMap(\.target) + (endpoint.virtualIPs ?? []).compactMap(\.networkID))
    }
}
