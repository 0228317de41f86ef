import SwarmCore
import Testing

@testable import SwarmDaemon

/// Where a node cannot listen it must not be let into a swarm.
@Suite struct ListeningProbeTests {
    @Test func `an address that is not here and a port that is taken are found out before joining`() async throws {
        // TEST-NET-1 (RFC 5737): no machine has it.
        let error = await #expect(throws: SwarmError.self) {
            try await ListeningProbe.check(("192.0.2.1", 0), gossipPort: 0)
        }
        #expect(error?.message.contains("cannot listen at 192.0.2.1:0") == true)
        var port: UInt16 = 23_770
        while (try? await ListeningProbe.check(("127.0.0.1", port), gossipPort: 0)) == nil { port += 1 }
        let free = port
        await #expect(throws: SwarmError.self) {
            try await ListeningProbe.check(("127.0.0.1", free), gossipPort: free)
        }
        try await ListeningProbe.check(("127.0.0.1", 0), gossipPort: free)
    }
}
