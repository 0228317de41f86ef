import HashTreeCollections
package import SwarmCore
package import SwarmModel

/// Services that the planner found to need nothing, so that it need not look at them again before something changes.
///
/// With a thousand services a commit changes one or two; looking at all of them each time is what would make a big
/// cluster slow.
package struct SettledServices: Sendable {
    private struct Finding: Sendable {
        /// Of the store that was looked at.
        var index: UInt64
        /// When to look again although nothing changes.
        var revisitAt: Timestamp?
    }
    private var findings: TreeDictionary<ObjectID, Finding> = [:]
    /// Services that need another look although nothing changes, because they are not settled.
    fileprivate var pending: TreeSet<ObjectID> = []
    /// Services that are settled only until some time.
    fileprivate var timed = DueIndex()
    /// The changes that the last complete pass has seen.
    fileprivate var seenChanges: TreeSet<ServiceChange> = []
    /// Of the store in which every node had what its tasks need.
    fileprivate var nodesIndex: UInt64?
    /// Whether the store was found to have no dates in the future.
    package fileprivate(set) var hasCheckedDates: Bool = false
    /// The leader's. A wait that is overdue by up to two days is taken to be over: managers may have been off.
    package var clock = SteadyClock(slack: .seconds(48 * 3600))
    /// The tasks that wait for a node, and those that wait for addresses.
    package internal(set) var parked: ParkedTasks = ParkedTasks()
    package internal(set) var addressWait: AddressWait?

    package init() {}

    mutating func add(_ service: ObjectID, index: UInt64, revisitAt: Timestamp?) {
        let former = findings.updateValue(Finding(index: index, revisitAt: revisitAt), forKey: service)?.revisitAt
        pending.remove(service)
        guard former != revisitAt else { return }
        if let former { timed.remove(service, at: former) }
        if let revisitAt { timed.insert(service, at: revisitAt) }
    }
    mutating func remove(_ service: ObjectID) {
        forget(service)
        pending.insert(service)
    }
    fileprivate mutating func forget(_ service: ObjectID) {
        if let time = findings.removeValue(forKey: service)?.revisitAt { timed.remove(service, at: time) }
    }
    /// - Returns: nil when the service must be looked at.
    fileprivate func finding(_ service: ObjectID, since changedAt: UInt64, at now: Timestamp) -> Timestamp?? {
        guard let finding = findings[service], finding.index >= changedAt else { return nil }
        guard let revisit = finding.revisitAt else { return .some(nil) }
        return revisit > now ? .some(revisit) : nil
    }
}

/// The last change of a service or of one of its tasks.
struct ServiceChange: Sendable, Hashable {
    var service: ObjectID
    var index: UInt64
}

extension ObjectStore {
    /// The services that a planning pass must check, in order. All others are settled beyond `now`.
    ///
    /// Subtracting two versions of a tree set skips the nodes that they share, so this does not read every service.
    package func serviceIDsToCheck(at now: Timestamp) -> [ObjectID] {
        guard areNodesSettled else { return services.ids }
        let changed = serviceChanges.subtracting(settled.seenChanges).map(\.service)
        let waiting = Array(settled.pending) + settled.timed.due(at: now)
        return Set(changed).union(waiting.lazy.filter(services.contains)).sorted()
    }

    /// The earliest time until which a service is settled.
    package var nextRevisit: Timestamp? { settled.timed.next(where: services.contains) }

    /// Whether no node can have lost anything that its tasks need since they were last looked at.
    package var areNodesSettled: Bool { settled.nodesIndex.map { $0 >= surroundingsChangedAt } ?? false }

    /// Whether nothing can have changed for a service since it was found to need nothing.
    /// - Returns: nil when the service must be looked at; otherwise when it must be next, if ever.
    package func settledUntil(_ service: ObjectID, at now: Timestamp) -> Timestamp?? {
        settled.finding(service, since: max(changedAt[service] ?? .max, surroundingsChangedAt), at: now)
    }
}

extension StoreDraft {
    /// The service, as the snapshot has it, needs nothing before that time.
    package mutating func settle(_ service: ObjectID, until revisitAt: Timestamp?) {
        store.settled.add(service, index: base.index, revisitAt: revisitAt)
    }
    /// Every node, as the snapshot has it, has what its tasks need, and every service has been checked.
    package mutating func settleNodes() {
        store.settled.nodesIndex = base.index
        store.settled.seenChanges = base.serviceChanges
        store.settled.pending = store.settled.pending.filter(store.services.contains)
        // Only removed services are due before the next revisit.
        let end = store.nextRevisit.map { $0 + .nanoseconds(-1) } ?? Timestamp(nanoseconds: .max)
        for removed in store.settled.timed.due(at: end) { store.settled.forget(removed) }
    }
    package mutating func settleDates() { store.settled.hasCheckedDates = true }
    package mutating func unsettle(_ service: ObjectID) { store.settled.remove(service) }
}
