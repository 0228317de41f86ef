package import Store
package import SwarmCore
package import SwarmModel

/// The autoscaler of one leadership. It keeps samples and recommendations in memory, so a new leader starts without.
///
/// Its driver calls ``beginRound(in:at:)`` at ``nextRound``, reads what the round lists, passes the results to
/// ``finish(_:_:in:at:time:)``, and submits the steps. Rounds may overlap, but never for one service.
package struct Autoscaler: Sendable {
    private struct Entry: Sendable {
        var policy: AutoscalePolicy
        /// Nil while a round for the service is under way.
        var due: Instant?
        var reader = MetricReader()
        var scaler = ServiceScaler()
    }

    private var entries: [ObjectID: Entry] = [:]
    private var problems: [AutoscaleStatus] = []

    package init(_ store: ObjectStore, at now: Instant) {
        store.services.forEach { follow($0.id, $0, at: now) }
    }

    /// When a service is next due; nil if none is autoscaled, or all are in a round.
    package var nextRound: Instant? { entries.values.lazy.compactMap(\.due).min() }
    /// Of the services that have been evaluated.
    package var statuses: [AutoscaleStatus] { entries.keys.sorted().compactMap(status) }

    package func status(of id: ObjectID) -> AutoscaleStatus? { entries[id]?.scaler.status }

    /// Takes note of a changed service, which is nil if it was removed. Returns whether ``nextRound`` may be earlier.
    @discardableResult
    package mutating func follow(_ id: ObjectID, _ service: Service?, at now: Instant) -> Bool {
        guard let policy = service.flatMap({ AutoscalePolicy($0.spec) }) else {
            entries[id] = nil
            return false
        }
        guard entries[id]?.policy != policy else { return false }
        var entry: Entry = entries[id] ?? Entry(policy: policy, due: now)
        (entry.policy, entry.due) = (policy, entry.due.map { min($0, Self.due(policy, after: now)) })
        entries[id] = entry
        return true
    }

    /// Nil if no service is due.
    package mutating func beginRound(in store: ObjectStore, at now: Instant) -> SamplingRound? {
        var round = SamplingRound()
        round.services = entries.filter { $0.value.due.map { $0 <= now } == true }.keys.sorted()
        for id in round.services {
            entries[id]?.due = nil
            guard let policy = entries[id]?.policy, store.services[id]?.reasonToPauseAutoscaling == nil else {
                continue
            }
            round.queries[id] = policy.query
            let needsUsage: Bool = policy.uses(.cpu) || policy.uses(.memory)
            store.forEachTask(ofService: id) { task in
                guard task.isSampled, let node = task.nodeID else { return }
                if needsUsage { round.requests[node, default: SampleRequest()].usage.append(task.id) }
                if policy.uses(.connections) {
                    round.requests[node, default: SampleRequest()].connections.append(task.id)
                }
            }
        }
        return round.services.isEmpty ? nil : round
    }

    /// Evaluates the round's services as they are in `store` now, and returns the steps to submit.
    package mutating func finish(
        _ round: SamplingRound, _ results: RoundResults, in store: ObjectStore, at now: Instant, time: Timestamp
    ) -> [(service: ObjectID, step: ScalingStep)] {
        var steps: [(service: ObjectID, step: ScalingStep)] = []
        for id in round.services {
            follow(id, store.services[id], at: now)
            guard let service = store.services[id], let policy = entries[id]?.policy, entries[id]?.due == nil else {
                continue
            }
            change(id) { entry in
                entry.due = Self.due(policy, after: now)
                let readings: [MetricReading] =
                    service.spec.replicas == 0 ? [] : entry.reader.readings(of: service, policy, in: store, results)
                guard let decision = entry.scaler.evaluate(service, policy, readings, at: now, time: time) else {
                    return
                }
                steps.append((id, ScalingStep(version: service.version.index, decision: decision)))
            }
        }
        return steps
    }

    /// A step that only met a newer service or a change of leader is no problem: the next round decides again.
    package mutating func stepFailed(for id: ObjectID, _ error: SwarmError) {
        guard ![.outdatedVersion, .notLeader, .unavailable].contains(error.code) else { return }
        change(id) { $0.scaler.stepWasRefused(error) }
    }

    /// The services that have entered a problem state since the last call.
    package mutating func takeNewProblems() -> [AutoscaleStatus] { exchange(&problems, with: []) }

    private mutating func change(_ id: ObjectID, _ body: (inout Entry) -> Void) {
        guard var entry = entries[id] else { return }
        let before: AutoscaleStatus.State? = entry.scaler.status?.state
        body(&entry)
        entries[id] = entry
        guard let status = entry.scaler.status, status.state.isProblem, status.state != before else { return }
        problems.removeAll { $0.serviceID == id }
        problems.append(status)
    }

    /// The first multiple of the interval that is at least half an interval away. Services with equal intervals
    /// therefore share their rounds, and each node gets one call for all of them.
    private static func due(_ policy: AutoscalePolicy, after now: Instant) -> Instant {
        let interval: Int64 = policy.interval.wholeNanoseconds
        return Instant(nanoseconds: ((now.nanoseconds + interval / 2) / interval + 1) * interval)
    }
}
