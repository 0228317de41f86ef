package import Reports
package import SwarmCore

/// Something that was wrong in one round of checks. It becomes a finding only if it persists.
package struct Difference: Sendable, Equatable {
    var check: Finding.Check
    /// The same for the same fault in every round.
    var id: String
    var message: String
    var remedy: String
    var status = Finding.Status.problem

    package init(_ check: Finding.Check, id: String, _ message: String, remedy: String) {
        (self.check, self.id, self.message, self.remedy) = (check, "\(check) \(id)", message, remedy)
    }
}

/// The result of one round for one node, or for one path between nodes.
package struct Observation: Sendable, Equatable {
    static let maximumDifferences = 1000

    /// The checks that were made.
    var checks: Set<Finding.Check>
    var differences: [Difference]

    package init(checks: Set<Finding.Check>, differences: [Difference] = []) {
        (self.checks, self.differences) = (checks, differences)
    }

    var isFull: Bool { differences.count >= Self.maximumDifferences }

    package mutating func add(_ difference: Difference) { if !isFull { differences.append(difference) } }
}

/// Keeps the differences that appear in every round, so that changes in flight are no findings.
///
/// A subject is checked again until it has no such difference, or until a round has begun `wait` after its first
/// result. A subject that never responds gets the same time.
package struct DifferenceTracker<Subject: Sendable & Hashable>: Sendable {
    package struct State: Sendable {
        /// Nil until the subject has responded.
        package fileprivate(set) var observation: Observation?
        /// Why the latest round gave no result.
        package fileprivate(set) var failure: SwarmError?
        fileprivate var since: Instant?
        fileprivate var isFinal = false
    }

    private let wait: Duration
    package private(set) var states: [Subject: State] = [:]

    package init(_ subjects: [Subject], wait: Duration) {
        self.wait = wait
        for subject in subjects { states[subject] = State() }
    }

    /// The subjects for the next round, in no order.
    package var pending: [Subject] { states.filter { !$0.value.isFinal }.map(\.key) }

    package mutating func remove(_ subject: Subject) { states[subject] = nil }

    package mutating func record(
        _ result: Result<Observation, SwarmError>, of subject: Subject, round: (start: Instant, end: Instant)
    ) {
        guard var state = states[subject] else { return }
        switch result {
        case .success(var observation):
            if let former = state.observation {
                let ids = Set(former.differences.map(\.id))
                observation.differences.removeAll { !ids.contains($0.id) }
            } else {
                state.since = round.end
            }
            (state.observation, state.failure) = (observation, nil)
            state.isFinal = observation.differences.isEmpty
        case .failure(let error):
            (state.failure, state.since) = (error, state.since ?? round.end)
            state.isFinal = false
        }
        if let since = state.since, round.start >= since + wait { state.isFinal = true }
        states[subject] = state
    }
}
