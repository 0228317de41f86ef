import SwarmCore
import Testing

@testable import ContainerdRuntime

@Suite struct PullPauseTests {
    private let pull = PullPauses.Pull(image: "app:1", login: nil)
    private let start = ContinuousClock.now

    private func limit(_ wait: Duration? = nil) -> SwarmError {
        SwarmError(.unavailable, "", reason: .registry(.limit, retryAfter: wait))
    }

    @Test func `the pause doubles once for each attempt, up to its limit`() {
        var pauses = PullPauses()
        var now = start
        for seconds in [15, 30, 60, 120, 240, 300, 300] {
            for _ in 0..<3 { pauses.record(limit(), of: pull, at: now) }
            now += .seconds(seconds)
            #expect(pauses.error(for: pull, at: now - .seconds(1))?.refusal == .limit)
            #expect(pauses.error(for: pull, at: now) == nil)
        }
        pauses.record(nil, of: pull, at: now)
        pauses.record(limit(), of: pull, at: now)
        #expect(pauses.error(for: pull, at: now + .seconds(15)) == nil)
    }

    @Test(arguments: [(1, 15), (120, 120), (21600, 900)])
    func `a demanded wait is obeyed up to its limit`(demanded: Int, seconds: Int) {
        var pauses = PullPauses()
        pauses.record(limit(.seconds(demanded)), of: pull, at: start)
        #expect(pauses.error(for: pull, at: start + .seconds(seconds - 1)) != nil)
        #expect(pauses.error(for: pull, at: start + .seconds(seconds)) == nil)
    }

    @Test func `another login and another failure have no pause`() {
        var pauses = PullPauses()
        pauses.record(SwarmError(.unavailable, ""), of: pull, at: start)
        #expect(pauses.error(for: pull, at: start) == nil)
        pauses.record(limit(), of: pull, at: start)
        #expect(pauses.error(for: PullPauses.Pull(image: "app:1", login: "new"), at: start) == nil)
    }
}
