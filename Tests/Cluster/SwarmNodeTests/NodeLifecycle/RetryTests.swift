import SwarmCore
import SwarmNode
import Testing

/// What is asked for or done again, and how often.
@Suite struct RetryTests {
    private var generator = SeededGenerator(seed: 1)

    @Test mutating func `a swarm that cannot be taken up is tried again without end, at least twice a minute`() {
        var retry = Retry(initial: .seconds(2), maximum: .seconds(30))
        var last = Instant.zero
        #expect(retry.isDue(at: last))
        for _ in 0..<1000 {
            retry.failed(at: last, using: &generator)
            #expect(!retry.isDue(at: last + .milliseconds(999)))
            last = last + .seconds(30)
            #expect(retry.isDue(at: last))
        }
    }

    @Test mutating func `a role that no certificate brings is asked for ever more rarely`() {
        var requests = RoleRequests()
        var asked: [Int] = []
        // A look every two seconds for a day: the store says manager, and consensus cannot take the node in.
        for second in stride(from: 0, to: 86_400, by: 2) {
            let now = Instant.zero + .seconds(second)
            guard requests.due(.worker, by: "n1", at: now) != nil else { continue }
            asked.append(second)
            requests.received(.manager, at: now, using: &generator)
        }
        #expect(asked.count < 70)
        #expect(asked.count > 20, "it may be demoted, and is not told")
        let now = Instant.zero + .seconds(asked.last ?? 0)
        #expect(requests.due(.worker, by: "n1", at: now) == nil)
        #expect(requests.due(nil, by: "n1", at: now) == nil)
        #expect(requests.due(.worker, by: "n1", at: now) == nil, "a leader that was away for a moment is no other")
        #expect(requests.due(.worker, by: "n2", at: now) == .worker)
        requests.received(.manager, at: now, using: &generator)
        #expect(requests.due(.worker, by: "n2", at: now) == nil)
        #expect(requests.due(.manager, by: "n2", at: now) == .manager)
    }
}
