package import SwarmCore
package import SwarmModel

/// What ``DisruptionBudget`` says to a stop.
package enum StopAnswer: Equatable, Sendable {
    case go
    /// This primary, which is the task or its partner, runs `primary.hand-over` first.
    case handOver(by: ObjectID, failure: String?)
    /// `subject` follows "waits for". `until` is set if the protection gives way by itself then.
    case wait(StopProtection, subject: String, until: Timestamp? = nil)

    package var protection: StopProtection? {
        switch self {
        case .go: nil
        case .handOver: .handOver
        case .wait(let protection, _, _): protection
        }
    }

    /// Follows "waits for"; nil if the task may stop. It may quote the hand-over command's output.
    package var subject: String? {
        switch self {
        case .go: nil
        case .wait(_, let subject, _): subject
        case .handOver(_, let failure):
            "another task to become the primary" + (failure.map { "; primary.hand-over fails with " + $0 } ?? "")
        }
    }

    /// Whether the task waits for the service's other slots.
    package var awaitsTurn: Bool { protection == .disruptionMax || protection == .memberTurn }

    var isWait: Bool { if case .wait = self { true } else { false } }
}

/// A stop that a feature has asked for, and has not been granted.
package struct HeldStop: Sendable {
    package let task: SwarmTask
    package let cause: StopCause
    package let answer: StopAnswer
    /// An update, a rebalancing or a volume's operation fails then. Any other wait goes on, as a problem.
    package var deadline: Timestamp?
}
