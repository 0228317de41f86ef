package import SwarmCore
package import SwarmModel

/// The result of one check.
package enum ProbeOutcome: Sendable, Equatable {
    case passed
    /// Passed, with a remark. Only the probe for the primary reports it.
    case warned(String)
    case failed(String)
    /// The node could not run the check, which says nothing about the target. A ready target stays ready.
    case inconclusive(String)

    package var hasPassed: Bool {
        switch self {
        case .passed, .warned: true
        case .failed, .inconclusive: false
        }
    }

    package static func timedOut(after timeout: Duration) -> ProbeOutcome {
        .failed("timed out after \(GoDuration.format(timeout.wholeNanoseconds))")
    }
}

/// Schedules all readiness probes of a node and turns their results into verdicts.
///
/// A probe runs its checks one after the other and ends at the first failure. The next one is due an interval later.
/// One pass makes a target ready, and `ready.failures` failures in a row make it not ready.
package struct ProbeMachine: Sendable {
    package enum Event: Sendable, Equatable {
        case changed(ProbeChange)
        case finished(run: UInt64, ProbeOutcome)
        case deadlineReached
        /// All containers that a backup has frozen now. They keep their verdicts, and are probed when they thaw.
        case frozen(containers: Set<String>)
    }

    package enum Effect: Sendable, Equatable {
        /// Must be answered by `.finished`, also after a `.cancel`: until then the run counts towards the limits.
        /// The runtime enforces a command's timeout, because only it can tell a slow command from a slow containerd.
        case run(UInt64, ProbeCheck, ProbeTarget.Location, timeout: Duration)
        case cancel(UInt64)
        /// A new verdict or a new reason. The reason is one line. A ready target has none, except for a primary's
        /// warning. It is also empty if the probe for the primary has timed out, which is no answer.
        case report(id: ObjectID, ProbeTarget, isReady: Bool, reason: String)
    }

    /// A failure this soon after the start is normal and is not reported.
    package static let quietStart: Duration = .seconds(2)
    /// Each report is a write to the swarm's log, and a command's output may differ every time.
    package static let reasonInterval: Duration = .seconds(10)
    package static let reasonBytesMax: Int = 200
    /// Due times are rounded up to this, so that many probes share one wake-up.
    package static let granularity: Duration = .milliseconds(25)
    /// A timeout that is noticed later than this means that the node itself was frozen.
    private static let latenessMax: Duration = .milliseconds(500)

    private struct Entry: Sendable {
        var target: ProbeTarget
        var readiness: Readiness
        let addedAt: Instant
        var failures: Int = 0
        /// The position in `target.settings.checks` of the check that is running or comes next.
        var position: Int = 0
        var run: UInt64?
        var lastReport: (reason: String, at: Instant)?
        /// Of the present probe.
        var warning: String = ""

        var purpose: ProbePurpose { target.settings.purpose }
        var check: ProbeCheck { target.settings.checks[position] }
    }

    private var entries: [ObjectID: Entry] = [:]
    /// A connection's timeout, or the start of the next probe. Queued checks and running commands have no deadline.
    private var deadlines = DeadlineQueue()
    private var queue = ProbeQueue()
    private var frozen: Set<String> = []

    package init() {}

    /// When to send `.deadlineReached`.
    package var deadline: Instant? { deadlines.earliest }

    package var targetIDs: [ObjectID] { entries.keys.sorted() }

    package func count(_ readiness: Readiness, isExternal: Bool) -> Int {
        entries.values.count {
            $0.readiness == readiness && $0.target.isExternal == isExternal && $0.purpose == .readiness
        }
    }

    /// The service's outside addresses in order, each with the last reported reason why it is not ready.
    package func externalVerdicts(of service: ObjectID) -> [(address: IPv4Address, isReady: Bool, reason: String?)] {
        entries.values.compactMap { entry in
            guard entry.target.serviceID == service, case .external(let address) = entry.target.location else {
                return nil
            }
            return (address: address, isReady: entry.readiness == .ready, reason: entry.lastReport?.reason)
        }.sorted { $0.address < $1.address }
    }

    /// Only `.finished` and `.deadlineReached` cause reports.
    package mutating func receive(_ event: Event, at now: Instant) -> [Effect] {
        var effects: [Effect] = []
        switch event {
        case .changed(.set(let id, let target, let readiness)):
            effects += interrupt(id)
            var entry: Entry = entries[id] ?? Entry(target: target, readiness: readiness, addedAt: now)
            (entry.target, entry.failures, entry.position) = (target, 0, 0)
            entries[id] = entry
            enqueue(id)
        case .changed(.remove(let id)):
            effects += interrupt(id)
            entries[id] = nil
        case .frozen(let containers):
            let changed: Set<String> = exchange(&frozen, with: containers).symmetricDifference(containers)
            for id in targetIDs where entries[id]?.target.containerID.map(changed.contains) == true {
                effects += interrupt(id)
                entries[id]?.position = 0
                enqueue(id)
            }
        case .finished(let run, let outcome):
            if let id = queue.finish(run), entries[id]?.run == run { effects += record(outcome, of: id, at: now) }
        case .deadlineReached:
            while let due = deadlines.earliest, let id = deadlines.popDue(at: now) {
                guard let entry = entries[id], let run = entry.run else {
                    enqueue(id)
                    continue
                }
                let outcome: ProbeOutcome =
                    now - due > Self.latenessMax
                    ? .inconclusive("the node was stalled") : .timedOut(after: entry.target.settings.timeout)
                effects += [.cancel(run)] + record(outcome, of: id, at: now)
            }
        }
        for (run, id) in queue.start() {
            guard let entry = entries[id] else { continue }
            entries[id]?.run = run
            let timeout: Duration = entry.target.settings.timeout
            deadlines.set(id, to: entry.check.isCommand ? nil : now + timeout)
            effects.append(.run(run, entry.check, entry.target.location, timeout: timeout))
        }
        return effects
    }

    private mutating func enqueue(_ id: ObjectID) {
        guard let entry = entries[id], entry.target.containerID.map(frozen.contains) != true else { return }
        queue.append(id, of: entry.target, isCommand: entry.check.isCommand)
    }

    /// Ends the target's current probe without a result.
    private mutating func interrupt(_ id: ObjectID) -> [Effect] {
        guard entries[id] != nil else { return [] }
        deadlines.set(id, to: nil)
        queue.remove(id)
        // A hand-over makes its own probe obsolete before it is done.
        guard let run = entries[id]?.run.take(), entries[id]?.purpose != .handOver else { return [] }
        return [.cancel(run)]
    }

    private mutating func record(_ outcome: ProbeOutcome, of id: ObjectID, at now: Instant) -> [Effect] {
        guard var entry = entries[id] else { return [] }
        entry.run = nil
        if entry.position == 0 { entry.warning = "" }
        if case .warned(let text) = outcome, entry.purpose == .primary { entry.warning = Self.oneLine(text) }
        if outcome.hasPassed, entry.position + 1 < entry.target.settings.checks.count {
            entry.position += 1
            entries[id] = entry
            deadlines.set(id, to: nil)
            enqueue(id)
            return []
        }
        var effects: [Effect] = []
        switch outcome {
        case .passed, .warned:
            if entry.readiness != .ready || Self.hasNewWarning(entry, at: now) {
                effects = [.report(id: id, entry.target, isReady: true, reason: entry.warning)]
                entry.lastReport = entry.warning.isEmpty ? nil : (entry.warning, now)
            }
            (entry.readiness, entry.failures) = (.ready, 0)
        case .inconclusive where entry.readiness == .ready || entry.purpose == .primary: break
        case .failed(let text), .inconclusive(let text):
            entry.failures = min(entry.failures + 1, entry.target.settings.failures)
            // A slow primary may still be one, but one that says no is not.
            let isDenial: Bool = entry.purpose == .primary && outcome != .timedOut(after: entry.target.settings.timeout)
            if entry.readiness == .ready, isDenial || entry.failures == entry.target.settings.failures {
                entry.readiness = .notReady
                entry.lastReport = nil
            }
            let reason: String = entry.purpose == .primary && !isDenial ? "" : "\(entry.check): \(Self.oneLine(text))"
            if Self.isWorthReporting(reason, entry, at: now) {
                entry.lastReport = (reason, now)
                effects = [.report(id: id, entry.target, isReady: false, reason: reason)]
            }
        }
        deadlines.set(id, to: Self.rounded(now + Self.delay(after: entry, at: now)))
        entry.position = 0
        entries[id] = entry
        return effects
    }

    private static func hasNewWarning(_ entry: Entry, at now: Instant) -> Bool {
        guard let last = entry.lastReport else { return !entry.warning.isEmpty }
        return last.reason != entry.warning && (entry.warning.isEmpty || now - last.at >= reasonInterval)
    }

    private static func isWorthReporting(_ reason: String, _ entry: Entry, at now: Instant) -> Bool {
        if entry.readiness == .ready || entry.readiness == .starting && now - entry.addedAt < quietStart {
            return false
        }
        guard let last = entry.lastReport else { return true }
        return last.reason != reason && (now - last.at >= reasonInterval || last.reason.isEmpty || reason.isEmpty)
    }

    /// A starting target is probed often, so that waiting for its first pass adds about a tenth to its start-up time.
    private static func delay(after entry: Entry, at now: Instant) -> Duration {
        if entry.purpose == .handOver, entry.readiness == .ready { return ProbeSettings.handOverPause }
        let interval: Duration = entry.target.settings.interval
        guard entry.readiness == .starting else { return interval }
        let shortest: Duration = entry.check.isCommand ? .milliseconds(200) : .milliseconds(25)
        return min(interval, max(shortest, (now - entry.addedAt) / 10))
    }

    private static func rounded(_ time: Instant) -> Instant {
        let step: Int64 = granularity.wholeNanoseconds
        return Instant(nanoseconds: (time.nanoseconds + step - 1) / step * step)
    }

    /// The text comes from a container, and goes to terminals and logs.
    private static func oneLine(_ text: String) -> String {
        var line: String = ""
        let words = text.unicodeScalars.split {
            $0.properties.isWhitespace || [.control, .format].contains($0.properties.generalCategory)
        }
        for scalar in words.joined(separator: " ".unicodeScalars) {
            guard line.utf8.count + UTF8.width(scalar) <= reasonBytesMax else { return line + "…" }
            line.unicodeScalars.append(scalar)
        }
        return line
    }
}
