import SwarmCore
import SwarmNode
import Testing

@Suite struct DefaultBridgeTests {
    private func choose(inUse: String = "", saved: String = "", taken: [String] = []) -> String {
        DefaultBridge.subnet(
            inUse: IPv4Subnet(inUse), saved: IPv4Subnet(saved), taken: taken.compactMap { IPv4Subnet($0) }
        ).description
    }

    @Test func `it has Docker's subnet unless the host uses that`() {
        #expect(choose(taken: ["10.0.0.0/24", "128.0.0.0/1"]) == "172.17.0.0/16")
        #expect(choose(taken: ["172.17.0.0/16"]) == "172.30.0.0/16")
        #expect(choose(taken: ["172.17.5.0/24", "172.30.0.0/20"]) == "172.29.0.0/16")
        #expect(choose(taken: ["172.16.0.0/12"]) == "192.168.240.0/20")
    }

    @Test func `the saved subnet is kept while it is free, and the one in use always`() {
        #expect(choose(saved: "172.30.0.0/16") == "172.30.0.0/16")
        #expect(choose(saved: "172.17.0.0/16", taken: ["172.17.0.0/16"]) == "172.30.0.0/16")
        #expect(choose(inUse: "172.17.0.0/16", saved: "172.30.0.0/16", taken: ["172.17.0.0/16"]) == "172.17.0.0/16")
    }
}
