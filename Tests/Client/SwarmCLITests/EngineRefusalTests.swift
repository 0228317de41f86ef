import SwarmClient
import SwarmCore
import Testing

struct EngineRefusalTests {
    private func error(_ status: Int, _ message: String) -> SwarmError {
        EngineRefusal.error(status: status, body: Array(#"{"message":"\#(message)"}"#.utf8))
    }

    @Test(arguments: [400, 500])
    func `a stale version gets its own code`(status: Int) {
        #expect(error(status, "rpc error: code = Unknown desc = update out of sequence").code == .outdatedVersion)
    }

    @Test func `a missing image is told apart from other missing objects`() {
        #expect(error(404, "No such image: x:latest").reason == .noSuchImage)
        #expect(error(404, "network x not found").reason == nil)
    }
}
