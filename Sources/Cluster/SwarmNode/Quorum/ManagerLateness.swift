import SwarmCore
import SwarmModel

/// The delays that may postpone an election: this manager's own, and those of the leader that it waits for.
///
/// A slow worker says nothing about the leader, and neither does a former leader.
struct ManagerLateness: Sendable {
    private(set) var own: Overload
    private var leader: (id: ObjectID, answers: Overload)?
    private let threshold: Duration

    init(threshold: Duration) { (self.threshold, own) = (threshold, Overload(threshold: threshold)) }

    func allowance(for manager: ObjectID) -> Duration {
        max(own.allowance, leader.flatMap { $0.id == manager ? $0.answers.allowance : nil } ?? .zero)
    }

    mutating func step(stall: Duration?, at now: Instant) {
        if let stall { own.record(stall, endingAt: now) }
        own.expire(at: now)
        leader?.answers.expire(at: now)
    }

    mutating func noteAnswer(of id: ObjectID, after delay: Duration, at now: Instant) {
        if leader?.id != id { leader = (id, Overload(threshold: threshold)) }
        leader?.answers.record(delay, endingAt: now)
    }
}
