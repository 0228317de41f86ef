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
    /// Of the store in which the last complete pass ended.
    fileprivate var passIndex: UInt64?
    fileprivate var nodes = NodeWatch()
    /// What the orchestrator remembers of slots.
    package fileprivate(set) var slots: (any Sendable)?
    /// Whether the store was found to have no dates in the future.
    package fileprivate(set) var hasCheckedDates: Bool = false
    /// The leader's. A wait that is overdue by up to two days is taken to be over: managers may have been off.
    package var clock = SteadyClock(slack: .seconds(48 * 3600))
    /// The tasks that wait for a node, and those that wait for addresses.
    package internal(set) var parked: ParkedTasks = ParkedTasks()
    package internal(set) var addressWait: AddressWait?

    package init() {}

    /// Leads to a plan of the same services that reads all their slots and tries all waiting tasks.
    package var withoutDetails: SettledServices {
        var rest = self
        (rest.slots, rest.parked, rest.addressWait) = (nil, ParkedTasks(), nil)
        return rest
    }

    /// Leads to a plan that reads everything.
    package var withoutFindings: SettledServices {
        var rest = SettledServices()
        (rest.clock, rest.hasCheckedDates) = (clock, hasCheckedDates)
        return rest
    }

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
        nodes.watchers.remove(service)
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
        guard areSurroundingsSettled else { return services.ids }
        let changed = serviceChanges.subtracting(settled.seenChanges).map(\.service)
        let waiting = Array(settled.pending) + settled.timed.due(at: now)
        return Set(changed).union(waiting.lazy.filter(services.contains)).sorted()
    }

    /// The earliest time until which a service is settled.
    package var nextRevisit: Timestamp? { settled.timed.next(where: services.contains) }

    var areSurroundingsSettled: Bool { settled.passIndex.map { $0 >= surroundingsChangedAt } ?? false }

    /// The nodes that may have lost something that their tasks need since they were last looked at.
    package var nodesToCheck: [Node] {
        areSurroundingsSettled ? settled.nodes.unchecked.compactMap { nodes[$0] } : nodes.sorted
    }

    /// Whether nothing can have changed for a service since it was found to need nothing.
    /// - Returns: nil when the service must be looked at; otherwise when it must be next, if ever.
    package func settledUntil(_ service: ObjectID, at now: Timestamp) -> Timestamp?? {
        settled.finding(service, since: max(changedAt[service] ?? .max, surroundingsChangedAt), at: now)
    }
}

extension StoreDraft {
    /// Begins a pass: unsettles the services that depend on a node which has changed.
    package mutating func noticeNodes() {
        for service in store.settled.nodes.catchUp(with: base) { unsettle(service) }
    }
    /// The service, as the snapshot has it, needs nothing before that time.
    ///
    /// `watchesNodes` is false if it depends on no nodes but those of its tasks.
    package mutating func settle(_ service: ObjectID, until revisitAt: Timestamp?, watchesNodes: Bool = true) {
        store.settled.add(service, index: base.index, revisitAt: revisitAt)
        store.settled.nodes.watchers.remove(service)
        if watchesNodes { store.settled.nodes.watchers.insert(service) }
    }
    package mutating func remember(slots: any Sendable) { store.settled.slots = slots }
    /// Every service has been checked, and all other nodes, as the snapshot has them, have what their tasks need.
    package mutating func settleNodes(except crowded: [ObjectID] = []) {
        store.settled.passIndex = base.index
        store.settled.nodes.unchecked = Set(crowded)
        store.settled.seenChanges = base.serviceChanges
        store.settled.pending = store.settled.pending.filter(store.services.contains)
        // Only removed services are due before the next revisit.
        let end = store.nextRevisit.map { $0 + .nanoseconds(-1) } ?? Timestamp(nanoseconds: .max)
        for removed in store.settled.timed.due(at: end) { store.settled.forget(removed) }
    }
    package mutating func settleDates() { store.settled.hasCheckedDates = true }
    package mutating func unsettle(_ service: ObjectID) { store.settled.remove(service) }
}
