package import Store
package import SwarmCore
package import SwarmModel

/// A node's request for leases. The answer repeats it, because the leases count from when it was sent.
package struct LeaseRequest: Sendable, Equatable {
    package var session: SessionID
    /// On the node's own clock.
    package var sentAt: Instant

    package init(session: SessionID, sentAt: Instant) { (self.session, self.sentAt) = (session, sentAt) }
}

/// The leases that one leader has granted. Nothing is stored but the end of a task whose lease is over.
///
/// A request is answered only after a quorum has confirmed this leadership, in a round that began after the request
/// came. So no earlier leader's lease counts from later than this leader's start.
package struct LeaseLedger: Sendable {
    private let startedAt: Instant
    /// All by node.
    private var grantedAt: [ObjectID: Instant] = [:]
    private var waiting: [ObjectID: LeaseRequest] = [:]
    private var confirming: [ObjectID: LeaseRequest] = [:]
    /// Of the linearizable read that confirms the leadership.
    package private(set) var ticket: UInt64?

    package init(at now: Instant) { startedAt = now }

    package var needsRound: Bool { ticket == nil && !waiting.isEmpty }

    package mutating func receive(_ request: LeaseRequest, from node: ObjectID) { waiting[node] = request }

    package mutating func beginRound(ticket: UInt64) { (self.ticket, confirming, waiting) = (ticket, waiting, [:]) }

    /// Only for a node that has no task any more.
    package mutating func forget(_ node: ObjectID) { grantedAt[node] = nil }

    /// The nodes ask again by themselves.
    package mutating func abandonRound() { (ticket, confirming) = (nil, [:]) }

    /// `store` must include the writes that are not committed yet, since one of them may end a task.
    package mutating func finishRound(_ store: ObjectStore, at now: Instant) -> [Dispatcher.Outgoing] {
        defer { abandonRound() }
        return confirming.sorted { $0.key < $1.key }.filter { store.nodes.contains($0.key) }.map { node, request in
            grantedAt[node] = now
            var tasks: [ObjectID] = []
            store.forEachTask(onNode: node) { if $0.mayHoldLease { tasks.append($0.id) } }
            return Dispatcher.Outgoing(node: node, message: .leasesRenewed(request, tasks: tasks.sorted()))
        }
    }

    /// Ends the tasks of a silent or removed node whose leases are surely over, and says when the next one is.
    ///
    /// A ``StorageFence`` also needs the word of its witnesses. `witnesses` are those to ask if `inquiry` lacks it.
    package func expire(
        on node: ObjectID, lastHeard: Instant?, inquiry: Inquiry? = nil, _ store: ObjectStore, at now: Instant,
        time: Timestamp
    ) -> (actions: [StoreAction], next: Instant?, witnesses: Set<ObjectID>) {
        var fenced: [SwarmTask] = []
        store.forEachTask(onNode: node) { if $0.mayHoldLease { fenced.append($0) } }
        let start: Instant = max(startedAt, grantedAt[node] ?? startedAt, lastHeard ?? startedAt)
        let member: Node? = store.nodes[node].flatMap { $0.status.hasLeft ? nil : $0 }
        let mayReturn: Bool = member.map { $0.spec.availability != "drain" } ?? false
        var witnesses: Set<ObjectID> = []
        var (actions, next): ([StoreAction], Instant?) = ([], nil)
        for var task in fenced.sorted(by: { $0.id < $1.id }) {
            let delay: Duration? = mayReturn && task.desiredState <= .running ? task.options.rescheduleAfter : nil
            // Nobody vouches for a node that was removed, and a task that was never told to start has no process.
            let terms: [FenceTerms] =
                member == nil || task.desiredState == .ready
                ? [] : task.activeFence?.possibleTerms(given: task.status) ?? []
            let lease: Duration = task.options.fenceAfter ?? terms.map(\.lease).max() ?? FenceTerms.standardLease
            let end: Instant = start + max(Lease.withMargin(lease), delay ?? .zero)
            guard end <= now else {
                next = min(next ?? end, end)
                continue
            }
            let quiet: [ObjectID: Duration] = inquiry.flatMap { $0.sentAt >= end ? $0.quiet : nil } ?? [:]
            guard terms.allSatisfy({ $0.hasLapsed(quiet: quiet) }) else {
                witnesses.formUnion(terms.flatMap(\.witnesses))
                next = min(next ?? now + Inquiry.interval, now + Inquiry.interval)
                if now >= end + Inquiry.interval, task.status.err == nil {
                    let name: String = member?.description.hostname ?? node
                    task.status.setError(task.fence?.waitText(node: name), .awaitsFence)
                    actions.append(.update(.task(task)))
                }
                continue
            }
            (task.status.state, task.status.timestamp, task.status.isInterrupted) = (.orphaned, time, true)
            task.status.message = "its lease has ended"
            task.status.setError(task.activeFence?.endText ?? "fenced: its node did not renew the lease", .fenced)
            actions.append(.update(.task(task)))
        }
        return (actions, next, witnesses)
    }
}
