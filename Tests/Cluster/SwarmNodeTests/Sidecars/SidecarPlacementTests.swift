import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

struct SidecarPlacementTests {
    private var swarm = PlacementSwarm(nodes: 2)
    private let ofWeb = ["sidecar.of": "web"]

    @Test mutating func `both get room at once, move together, and are updated on full nodes`() throws {
        try swarm.create("proxy", 1, ofWeb, cpus: 3)
        try swarm.create("web", 3, cpus: 1)
        #expect(swarm.nodes("web") == ["n1", "n2", "-"] && swarm.nodes("proxy") == ["n1", "n2"])
        try swarm.update("web") { $0.scale(to: 2) }
        for name in ["web", "proxy"] {
            try swarm.update(name) { $0.taskTemplate.forceUpdate = 1 }
            swarm.advance(20)
            #expect(try swarm.service(name).updateStatus?.state == "completed")
        }
        swarm.addNode()
        try swarm.changeNode("n1") { $0.spec.availability = "drain" }
        #expect(swarm.counts("web") == [0, 1, 1] && swarm.counts("proxy") == [0, 1, 1])
    }

    @Test mutating func `a later sidecar needs room of its own, and hands it on`() throws {
        try swarm.create("web", 2, cpus: 2)
        try swarm.create("proxy", 1, ofWeb, cpus: 3)
        #expect(swarm.counts("proxy") == [0, 0] && swarm.wanted("web").allSatisfy { $0.sidecars == nil })
        try swarm.update("proxy") { $0.taskTemplate.resources?.reservations?.nanoCPUs = 2_000_000_000 }
        swarm.advance(20)
        try swarm.update("web") { $0.taskTemplate.forceUpdate = 1 }
        swarm.advance(20)
        #expect(try swarm.counts("proxy") == [1, 1] && swarm.service("web").updateStatus?.state == "completed")
    }

    @Test mutating func `sidecars are no reason to rebalance their partner`() throws {
        try swarm.create("proxy", 1, ofWeb)
        try swarm.create("web", 3, ["rebalance": "true"])
        swarm.advance(300)
        #expect(swarm.events.isEmpty && swarm.counts("proxy") == [2, 1])
    }

    @Test mutating func `a smaller sidecar frees room, and a constraint that its node lacks pauses the update`() throws
    {
        try swarm.create("proxy", 1, ofWeb, cpus: 3)
        try swarm.create("web", 2, cpus: 1)
        try swarm.update("proxy") { $0.taskTemplate.resources = nil }
        swarm.advance(20)
        try swarm.create("db", 2, cpus: 3)
        #expect(swarm.counts("db") == [1, 1])
        try swarm.update("proxy") { $0.taskTemplate.placement = Placement(constraints: ["node.hostname==n1"]) }
        swarm.advance(700)
        #expect(try swarm.service("proxy").updateStatus?.isPaused == true && swarm.counts("proxy") == [1, 1])
    }

    @Test mutating func `a service that becomes a sidecar does not start apart from its data`() throws {
        func mount(_ spec: inout ServiceSpec) {
            spec.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: "data", target: "/data")]
        }
        try swarm.create("db", 1, [:], mount)
        try swarm.create("web", 1)
        try swarm.submit(.removeService(id: try swarm.service("db").id))
        let warnings = try swarm.create("db", 1, ofWeb, mount)
        #expect(warnings.contains("has its data on n1") && swarm.counts("db") == [0, 0])
        #expect(try swarm.counts("web") == [0, 1] && swarm.volume().node == "n1")
        try swarm.update("web") { $0.taskTemplate.forceUpdate = 1 }
        swarm.advance(20)
        #expect(swarm.counts("db") == [1, 0])
    }

    @Test mutating func `a preemption frees the room of both`() throws {
        try swarm.create("proxy", 1, ofWeb, cpus: 2)
        try swarm.create("web", 2, ["placement.priority": "-1"], cpus: 2)
        try swarm.create("db", 1, cpus: 4)
        #expect(swarm.counts("db") == [1, 0] && swarm.counts("proxy") == [0, 1])
    }

    @Test mutating func `a sidecar restarts on a paused node, and shares a quarantine`() throws {
        try swarm.create("web", 1)
        try swarm.create("proxy", 1, ofWeb)
        try swarm.changeNode("n1") { $0.spec.availability = "pause" }
        swarm.crash(try #require(swarm.wanted("proxy").first))
        swarm.advance(6)
        let id = try #require(swarm.wanted("proxy").first).id
        try swarm.submit(LeaderCommand.quarantine(id, QuarantineRequest(reason: nil)).request())
        try swarm.changeNode("n1") { $0.spec.availability = "drain" }
        #expect(swarm.counts("web") == [1, 0] && swarm.counts("proxy") == [1, 0])
        try swarm.submit(LeaderCommand.release(id).request())
        #expect(swarm.counts("web") == [0, 1] && swarm.counts("proxy") == [0, 1])
    }

    @Test mutating func `a quota counts a sidecar for each task of its partner`() throws {
        func limited(_ spec: inout ServiceSpec) {
            spec.labels = (spec.labels ?? [:]).merging([StackLabel.namespace: "a"]) { $1 }
            spec.taskTemplate.resources?.limits = .init(memoryBytes: 100 << 20)
        }
        try swarm.setPolicy("a") { $0.memoryBytes = 500 << 20 }
        try swarm.create("a_proxy", 1, ofWeb, limited)
        #expect(swarm.refusal { try $0.create("a_web", 3, [:], limited) }.contains("600MiB"))
        try swarm.create("a_web", 2, [:], limited)
        #expect(swarm.refusal { try $0.update("a_web") { $0.scale(to: 3) } }.contains("600MiB"))
        #expect(swarm.refusal { try $0.create("a_logs", 1, ["sidecar.of": "web"], limited) }.contains("600MiB"))
    }

    @Test mutating func `settings of its own, cycles and other stacks are refused`() throws {
        try swarm.create("web", 1)
        try swarm.create("early", 1, ["sidecar.of": "new"])
        let cases: [(String, (inout ServiceSpec) -> Void)] = [
            ("replicas", { $0.scale(to: 2) }),
            ("networks", { $0.taskTemplate.networks = [NetworkAttachmentConfig(target: "host")] }),
            ("ports", { $0.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80)]) }),
            ("allow.to", { $0.set("allow.to", "none") }),
            ("its own sidecar", { $0.set("sidecar.of", "new") }),
            ("a sidecar itself", { $0.set("sidecar.of", "early") }),
            ("same stack", { $0.labels?[StackLabel.namespace] = "other" }),
        ]
        for (reason, change) in cases {
            let text = swarm.refusal { try $0.create("new", 1, ["sidecar.of": "web"], change) }
            #expect(text.contains(reason))
        }
        #expect(swarm.refusal { try $0.update("early") { $0.set("sidecar.of", "web") } }.contains("fixed at its"))
    }
}
