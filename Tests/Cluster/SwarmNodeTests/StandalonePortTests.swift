import Ports
import Testing

@testable import SwarmNode

@Suite struct StandalonePortTests {
    @Test func `a port is given once for each address`() {
        var bench = StandaloneBench()
        bench.send(.found([], []))
        let started = ["127.0.0.1", "192.0.2.5", "127.0.0.1", ""].enumerated().map { index, address in
            bench.create("c\(index)") {
                StandaloneBench.bridge(&$0)
                $0.ports = [PortBinding(transport: "tcp", containerPort: 80, hostAddress: address, hostPort: 8080)]
            }
            return bench.start("c\(index)") == ""
        }
        #expect(started == [true, true, false, false])
    }
}
