import Testing

@testable import SwarmCLI

@Suite struct WaitPaceTests {
    @Test(arguments: [(0, 200), (50, 200), (150, 600), (60_000, 1000)])
    func `a slow manager is asked less often, within limits`(read: Int, pause: Int) {
        #expect(Wait.pause(after: .milliseconds(read)) == .milliseconds(pause))
    }
}
