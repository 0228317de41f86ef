import Reports
import SwarmCore
import Testing

@testable import Diagnostics

struct DifferenceTrackerTests {
    private typealias Round = Result<Observation, SwarmError>

    private func seen(_ ids: String...) -> Round {
        .success(Observation(checks: [.dns], differences: ids.map { Difference(.dns, id: $0, $0, remedy: "") }))
    }

    private let silence: Round = .failure(SwarmError(.deadlineExceeded, "no response"))

    /// Runs one round a second, with a wait of 3 s, and repeats the last one until the result is final.
    private func settle(_ rounds: Round..., duration: Duration = .zero) -> (found: [String], rounds: Int) {
        var tracker = DifferenceTracker(["node"], wait: .seconds(3))
        var (count, now) = (0, Instant.zero)
        while !tracker.pending.isEmpty, count < 100 {
            tracker.record(rounds[min(count, rounds.count - 1)], of: "node", round: (now, now + duration))
            (count, now) = (count + 1, now + duration + .seconds(1))
        }
        let state = tracker.states["node"]
        return (state?.failure.map { [$0.message] } ?? state?.observation?.differences.map(\.message) ?? [], count)
    }

    @Test func `a healthy node takes one round`() { #expect(settle(seen()) == ([], 1)) }

    @Test func `a change in flight is no finding`() {
        #expect(settle(seen("a"), seen("a"), seen()) == ([], 3))
        #expect(settle(seen("a"), seen("b")) == ([], 2))
    }

    @Test func `only differences of every round are reported, after the wait`() {
        #expect(settle(seen("a", "b"), seen("a", "c")) == (["a"], 4))
    }

    @Test func `a round that takes longer than the wait is still confirmed by a later one`() {
        #expect(settle(seen("a"), seen(), duration: .seconds(60)) == ([], 2))
        #expect(settle(silence, seen(), duration: .seconds(60)) == ([], 2))
    }

    @Test func `a round without a response neither clears nor hides a difference`() {
        #expect(settle(seen("a"), silence, seen("a")) == (["a"], 4))
        #expect(settle(silence, silence, seen("a")) == (["a"], 6))
    }

    @Test func `a silent node is reported after the wait`() {
        #expect(settle(silence) == (["no response"], 4))
    }
}
