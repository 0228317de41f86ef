import Scheduling
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct PlacementPolicyTests {
    @Test func `binpack fills the fullest node that has room`() throws {
        var swarm = PlacementSwarm(nodes: 3)
        try swarm.create("db", 1, cpus: 1) { $0.taskTemplate.placement = Placement(constraints: ["node.id==n2"]) }
        try swarm.create("batch", 5, ["placement.strategy": "binpack"], cpus: 1)
        #expect(swarm.counts("batch") == [2, 3, 0])
    }

    @Test func `measured load breaks ties and nothing else`() throws {
        var swarm = PlacementSwarm(nodes: 3)
        swarm.loads = ["n1": NodeLoad(cpu: 5, memory: 95), "n3": NodeLoad(cpu: 10, memory: 10)]
        try swarm.create("web", 4)
        // The node without a report counts as average.
        #expect(swarm.nodes("web") == ["n3", "n2", "n1", "n3"])
    }

    @Test func `a task waits for its partner, and the partner's replacement returns to it`() throws {
        var swarm = PlacementSwarm(nodes: 3)
        #expect(try swarm.create("web", 2, ["placement.with": "cache"]).contains("new tasks wait until it runs"))
        #expect(swarm.wanted("web").first?.status.err == "no suitable node (placement.with not satisfied on 3 nodes)")
        try swarm.create("cache", 1)
        #expect(swarm.counts("web") == [2, 0, 0])
        try swarm.update("cache") { $0.taskTemplate.containerSpec?.image = "v2" }
        swarm.advance(30)
        #expect(swarm.counts("cache") == [1, 0, 0])
        try swarm.changeNode("n1") { $0.status.state = "down" }
        #expect(swarm.counts("cache") == [0, 1, 0] && swarm.counts("web") == [0, 2, 0])
    }

    @Test func `services that need each other start, and fail over together`() throws {
        var swarm = PlacementSwarm(nodes: 2)
        try swarm.create("a", 1, ["placement.with": "b"])
        try swarm.create("b", 1, ["placement.with": "a"])
        #expect(swarm.counts("a") == [1, 0] && swarm.counts("b") == [1, 0])
        try swarm.changeNode("n1") { $0.status.state = "down" }
        #expect(swarm.counts("a") == [0, 1] && swarm.counts("b") == [0, 1])
    }

    @Test func `avoid also binds the service that is named`() throws {
        var swarm = PlacementSwarm(nodes: 3)
        try swarm.create("db", 1, ["placement.avoid": "batch"])
        try swarm.create("batch", 4)
        try swarm.update("db") { $0.scale(to: 2) }
        #expect(swarm.counts("db") == [2, 0, 0] && swarm.counts("batch") == [0, 2, 2])
    }

    @Test func `a service that avoids itself gets one task a node, and can still update start-first`() throws {
        var swarm = PlacementSwarm(nodes: 2)
        try swarm.create("web", 2, ["placement.avoid": "web"]) { $0.updateConfig = UpdateConfig(order: "start-first") }
        try swarm.update("web") { $0.taskTemplate.containerSpec?.image = "v2" }
        swarm.advance(60)
        #expect(swarm.counts("web") == [1, 1] && swarm.wanted("web").map(\.image) == ["v2", "v2"])
        try swarm.update("web") { $0.scale(to: 3) }
        #expect(swarm.wanted("web").last?.status.err == "no suitable node (placement.avoid not satisfied on 2 nodes)")
    }

    @Test func `bad labels are refused with their key, and nothing changes`() throws {
        var swarm = PlacementSwarm(nodes: 2)
        try swarm.create("db", 1)
        try swarm.create("web", 1, ["placement.with": "db"])
        let index = swarm.store.index
        let contradiction = swarm.refusal { try $0.update("db") { $0.set("placement.avoid", "web") } }
        #expect(contradiction.contains("placement.avoid contradicts com.swarmd.placement.with"))
        let bad = [
            "placement.strategy": "random", "placement.with": "a/b/c", "placement.avoid": "a b", "rebalance": "2",
        ]
        for (key, value) in bad { #expect(swarm.refusal { try $0.create("bad", 1, [key: value]) }.contains(key)) }
        #expect(swarm.store.index == index)
    }

    @Test func `a deployer of one stack cannot name or move the services of another`() throws {
        var swarm = PlacementSwarm(nodes: 2)
        try swarm.create("ops_db", 1) { $0.labels = [StackLabel.namespace: "ops"] }
        swarm.principal = Principal(.daemon, role: .deployer, stacks: ["shop"])
        for target in ["ops/db", "/ops_db"] {
            let refusal = swarm.refusal {
                try $0.create("shop_web", 1, ["placement.avoid": target]) { $0.labels?[StackLabel.namespace] = "shop" }
            }
            #expect(refusal.contains("outside its stacks"))
        }
        #expect(swarm.refusal { try $0.request(PlacementRequest(), of: "ops_db") }.contains("not found"))
    }
}
