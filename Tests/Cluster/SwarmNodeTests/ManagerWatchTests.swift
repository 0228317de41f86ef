import SwarmCore
import Testing

@testable import SwarmNode

@Suite struct ManagerWatchTests {
    @Test(arguments: [[.refused], [.silent, .silent], [.silent, .accepted, .silent, .silent]] as [[HostAnswer]])
    func `only a refusal or two unanswered probes in a row end the allowance`(answers: [HostAnswer]) {
        var watch = ManagerWatch(electionTimeout: .milliseconds(700))
        watch.heard("m", at: .zero)
        let verdicts = answers.map { watch.receive($0, from: "m") }
        #expect(verdicts.firstIndex(of: true) == answers.count - 1)
    }

    @Test func `a manager is probed only while it is silent, and not for ever`() {
        var watch = ManagerWatch(electionTimeout: .milliseconds(700))
        watch.heard("m", at: .zero)
        let due = [200, 300, 310, 600, 11_000, 12_000].map { watch.takeDue(at: Instant.zero + .milliseconds($0)).count }
        #expect(due == [0, 1, 0, 1, 0, 0])
    }
}
