import SwarmCore
import SwarmModel
import Testing

@testable import SwarmCLI

struct VerdictWaitTests {
    private let seeding = [
        (verdict: ServiceVerdict(.unreachable, .loopbackOnly, "it is on loopback"), spec: ServiceSpec(name: "db"))
    ]

    @Test(arguments: [false, true])
    func `a server on loopback has all the time that the user allows`(hasTimeout: Bool) {
        var wait = VerdictWait(hasTimeout: hasTimeout)
        let pending = [0, 599, 600].map { wait.isPending(seeding, at: Instant.zero + .seconds($0)) }
        #expect(pending == [true, true, hasTimeout])
        let counts = (0..<2).map { _ in wait.notices(seeding).count }
        #expect(counts == [1, 0])
    }

    @Test func `a service with one way in that works is not waited for`() {
        var wait = VerdictWait(hasTimeout: true)
        let isPending = wait.isPending([(ServiceVerdict(.degraded, .loopbackOnly), ServiceSpec())], at: .zero)
        #expect(!isPending)
    }
}
