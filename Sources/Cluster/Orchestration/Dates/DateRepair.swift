package import Store
package import SwarmCore
import SwarmModel

/// Takes back the dates that a clock which was ahead has left in the store. Tasks have theirs taken back with their
/// service, by `Workspace.redated`.
///
/// Such a date would hold up whatever counts from it, and win every choice of the newest, until it has come.
package struct DateRepair {
    /// What each date in the future becomes: a moment ago, in the same order.
    private var replacements: [Timestamp: Timestamp] = [:]
    private var objects: [StoreObject] = []

    /// Reads the store once for each leadership, and again after the clock was set back.
    package static func run(in draft: inout StoreDraft, at now: Timestamp) {
        // A clock that says 1970 is the one that is wrong.
        guard !draft.store.settled.hasCheckedDates, let cluster = draft.store.cluster,
            !now.isUnset(given: cluster.createdAt)
        else { return }
        let repair = DateRepair(draft.store, at: now)
        guard !repair.objects.isEmpty else { return draft.settleDates() }
        // The oldest go first, so that the order holds if they need several plans.
        for object in repair.objects.sorted(by: { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }) where !draft.isFull {
            draft.put(repair.mapping(object) { repair.replacements[$0] ?? $0 })
        }
    }

    private init(_ store: ObjectStore, at now: Timestamp) {
        var all: [StoreObject] = store.nodes.sorted.map(StoreObject.node) + store.services.sorted.map { .service($0) }
        if let cluster = store.cluster { all.append(.cluster(cluster)) }
        for kind in [TrackedVolume.kind, VolumeOperation.kind] {
            all += store.resources(ofKind: kind).map(StoreObject.resource)
        }
        var ahead: Set<Timestamp> = []
        for object in all {
            var isAhead: Bool = false
            _ = mapping(object) { date in
                guard date > now + SteadyClock.tolerance else { return date }
                isAhead = true
                ahead.insert(date)
                return date
            }
            if isAhead { objects.append(object) }
        }
        for (position, date) in ahead.sorted().enumerated() {
            replacements[date] = now + .milliseconds(-1) + .nanoseconds(position - ahead.count)
        }
    }

    /// Passes each date of something that has happened through `map`.
    private func mapping(_ object: StoreObject, _ map: (Timestamp) -> Timestamp) -> StoreObject {
        func stamps(_ object: inout some SwarmObject) {
            (object.createdAt, object.updatedAt) = (map(object.createdAt), map(object.updatedAt))
        }
        switch object {
        case .cluster(var cluster):
            stamps(&cluster)
            cluster.gossipKeysChangedAt = cluster.gossipKeysChangedAt.map(map)
            cluster.restoredAt = cluster.restoredAt.map(map)
            return .cluster(cluster)
        case .node(var node):
            stamps(&node)
            node.status.returnedAt = node.status.returnedAt.map(map)
            return .node(node)
        case .service(var service):
            stamps(&service)
            service.mapDates(map)
            return .service(service)
        case .resource(var resource):
            stamps(&resource)
            resource.spec.edit(as: TrackedVolume.self) { $0.mapDates(map) }
            resource.spec.edit(as: VolumeOperation.self) {
                ($0.startedAt, $0.endedAt) = (map($0.startedAt), $0.endedAt.map(map))
            }
            return .resource(resource)
        case .network, .secret, .config, .task: return object
        }
    }
}

extension CustomResourceSpec {
    fileprivate mutating func edit<Payload: ResourcePayload & Equatable>(
        as type: Payload.Type, _ change: (inout Payload) -> Void
    ) {
        guard kind == Payload.kind, let old = try? payload(as: type) else { return }
        var new: Payload = old
        change(&new)
        if new != old { try? setPayload(new) }
    }
}

extension Service {
    fileprivate mutating func mapDates(_ map: (Timestamp) -> Timestamp) {
        if let end = faultExpiry {
            let length: Duration = spec.options.faultFor
            faultExpiry = map(end + (.zero - length)) + length
        }
        if let date = updateStatus?.completedAt { updateStatus?.completedAt = map(date) }
        if let date = jobStatus?.lastExecution { jobStatus?.lastExecution = map(date) }
        if let date = quarantine?.since { quarantine?.since = map(date) }
        if let date = imposedRules?.egressQuarantine?.since { imposedRules?.egressQuarantine?.since = map(date) }
        for (index, decision) in (scalingDecisions ?? []).enumerated() {
            scalingDecisions?[index].time = map(decision.time)
        }
        for (node, failure) in placementState?.moveFailures ?? [:] {
            placementState?.moveFailures?[node]?.time = map(failure.time)
        }
    }
}

extension TrackedVolume {
    fileprivate mutating func mapDates(_ map: (Timestamp) -> Timestamp) {
        func mapped(_ old: BackupResult) -> BackupResult {
            var result: BackupResult = old
            (result.startedAt, result.endedAt) = (map(old.startedAt), map(old.endedAt))
            // It began before the clock jumped back.
            result.startedAt = result.startedAt == old.startedAt ? old.startedAt : min(result.startedAt, result.endedAt)
            return result
        }
        (backups, lastGoodBackup) = (backups.map(mapped), lastGoodBackup.map(mapped))
        if let date = lastVerification?.time { lastVerification?.time = map(date) }
        if let date = failedVerification?.time { failedVerification?.time = map(date) }
        if let date = moveFailure?.time { moveFailure?.time = map(date) }
        primarySince = primarySince.map(map)
    }
}
