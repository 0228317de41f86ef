import LoadBalancer
import Overlay
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

struct PolicyExpectationTests {
    private let web = PolicyIdentity(service: "web", stack: nil)

    @Test func `a swarm without policies is asked for no policy tables`() {
        let kinds = SampleSwarm().expectation.request(for: "n2").tables.map(\.id.kind)
        #expect(!kinds.contains(.allowLists) && !kinds.contains(.bridgePorts))
    }

    @Test func `a missing rule and a stale identity are named`() {
        let swarm = SampleSwarm(options: ["allow.from": "web:80"])
        var policy = EnforcedPolicy()
        for address in (11...13).map(SampleSwarm.app) {
            (policy.guarded[address], policy.sources[address]) = ([.init(web, ports: .init(.tcp, 80...80))], [web])
        }
        #expect(swarm.messages(.allowLists, on: "app", ObservedTable(allowListsIn: policy)) == [])
        (policy.guarded[SampleSwarm.app(13)], policy.sources[SampleSwarm.app(99)]) = ([], [web])
        #expect(
            swarm.messages(.allowLists, on: "app", ObservedTable(allowListsIn: policy)) == [
                "network app has no rule web:80/tcp for task web.3 on node3 (10.0.1.13)",
                "network app has a stale identity web for 10.0.1.99",
            ])
    }

    @Test func `a quarantine that the kernel lacks is named`() {
        var swarm = SampleSwarm()
        swarm.changeTask("t2") { $0.quarantine = Quarantine(since: Timestamp(nanoseconds: 1)) }
        let found = ObservedTable(bridgePortsIn: EnforcedPolicy())
        #expect(
            swarm.messages(.bridgePorts, on: "app", found)
                == ["network app has no quarantine for task web.2 on node2 (10.0.1.12)"])
        #expect(swarm.messages(backends: 11, 13) == [])
    }
}
