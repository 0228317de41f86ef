package import SwarmCore
package import SwarmModel

/// Decides when the sockets of a node's tasks are read, and which readings are news.
///
/// A new task is read often until it listens or its grace period is over. After that the tasks take turns in a sweep
/// of fixed size, so an idle node's cost does not grow with its tasks.
package struct ListenerSchedule: Sendable {
    package enum Reading: Sendable {
        case sockets([BoundSocket])
        case failed
        /// The task has a network stack of its own, as under gVisor.
        case hidden
    }

    package struct Report: Sendable, Equatable {
        package let listeners: Listeners?
        /// What a ``PortWatch/Search`` has found.
        var open: [TaskPort]?
        var hasWaited: Bool = false

        package func event(of watch: PortWatch) -> TaskEvent {
            watch.search == nil ? .listeners(listeners) : .ownPorts(open, hasWaited: hasWaited)
        }
    }

    package static let sweepInterval: Duration = .seconds(10)
    /// The most tasks of one batch outside the sweep.
    private static let maximumBatch: Int = 64
    /// A task that has listened nowhere for this long is taken for a worker, and is read only in the sweeps.
    private static let searchTime: Duration = .seconds(300)

    private struct Entry: Sendable {
        let watch: PortWatch
        let since: Instant
        var reported: Report?
    }

    private let sweepSize: Int
    private var entries: [ObjectID: Entry] = [:]
    /// The tasks that are read ahead of their turn, and when.
    private var due: [ObjectID: Instant] = [:]
    /// The tasks with a port that is not open. They get half of each sweep, so that a slow starter is soon cleared.
    private var incomplete: Set<ObjectID> = []
    private var turns: (all: [ObjectID], incomplete: [ObjectID]) = ([], [])
    private var nextSweep: Instant?

    package init(sweepSize: Int) { self.sweepSize = sweepSize }

    package var deadline: Instant? { nextSweep.map { due.values.reduce($0, min) } }

    /// `hasHadTime` is for a task whose grace period was over before this watch.
    package mutating func set(_ id: ObjectID, _ watch: PortWatch?, hasHadTime: Bool = false, at now: Instant) {
        let since: Instant = hasHadTime ? now + (.zero - Listeners.gracePeriod) : now
        (entries[id], due[id]) = (watch.map { Entry(watch: $0, since: since) }, watch.map { _ in now })
        incomplete.remove(id)
        nextSweep = entries.isEmpty ? nil : nextSweep ?? now + Self.sweepInterval
    }

    /// The tasks to read now. Answer each with ``record(_:of:_:at:)``.
    package mutating func takeDue(at now: Instant) -> [(id: ObjectID, watch: PortWatch)] {
        let early = due.filter { $0.value <= now }.sorted { ($0.value, $0.key) < ($1.value, $1.key) }
        var ids: [ObjectID] = early.prefix(Self.maximumBatch).map(\.key)
        if let time = nextSweep, time <= now {
            nextSweep = now + Self.sweepInterval
            let first: [ObjectID] = Self.take(sweepSize / 2, from: &turns.incomplete, refill: incomplete)
            ids += first + Self.take(sweepSize - first.count, from: &turns.all, refill: entries.keys)
        }
        for id in ids { due[id] = nil }
        return Set(ids).sorted().compactMap { id in entries[id].map { (id, $0.watch) } }
    }

    /// Returns nil if the agent has nothing to learn.
    package mutating func record(_ reading: Reading, of id: ObjectID, _ watch: PortWatch, at now: Instant) -> Report? {
        guard let entry = entries[id], entry.watch == watch else { return nil }
        let age: Duration = now - entry.since
        let isLate: Bool = age >= Listeners.gracePeriod
        let next: Instant = now + min(max(age / 4, .milliseconds(100)), .seconds(isLate ? 2 : 1))
        if let search = watch.search, case .sockets(let sockets) = reading {
            var open: [TaskPort] = search.ports(among: sockets)
            // Each report is a write to the Raft log, so ports that an old task opens on demand are no news.
            let kept: [TaskPort] = entry.reported?.open?.filter(open.contains) ?? []
            if age >= Self.searchTime, !kept.isEmpty { open = kept }
            if search.wait != nil {
                due[id] = next
            } else if open.isEmpty, age < Self.searchTime {
                due[id] = now + max(age / 3, .milliseconds(100))
            }
            let hasWaited: Bool = !watch.isStarting && search.wait.map { age >= $0 } == true
            let report = Report(listeners: nil, open: open, hasWaited: hasWaited)
            entries[id]?.reported = report
            return report == entry.reported ? nil : report
        }
        var found: Listeners?
        switch reading {
        case .hidden: set(id, nil, at: now)
        case .failed:
            if !isLate || watch.isStarting { due[id] = next }
            // One failure must not let a task through that was seen not to listen.
            guard isLate, !watch.isStarting || entry.reported == nil else { return nil }
        case .sockets(let sockets):
            found = watch.listeners(among: sockets, isLate: isLate)
            let isComplete: Bool = found?.missing.isEmpty == true
            if isComplete { incomplete.remove(id) } else { incomplete.insert(id) }
            if !isComplete, !isLate || watch.isStarting { due[id] = next }
            // Each report is a write to the Raft log, and other sockets may come and go all the time.
            if let last = entry.reported?.listeners, last.isOverdue, !last.others.isEmpty, last.ports == found?.ports {
                return nil
            }
        }
        let report: Report = Report(listeners: found)
        entries[id]?.reported = report
        return report == entry.reported ? nil : report
    }

    private static func take(_ count: Int, from queue: inout [ObjectID], refill: some Sequence<ObjectID>) -> [ObjectID]
    {
        if queue.isEmpty { queue = refill.sorted() }
        return (0..<count).compactMap { _ in queue.popLast() }
    }
}
