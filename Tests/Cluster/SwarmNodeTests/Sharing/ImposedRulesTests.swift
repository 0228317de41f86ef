import Admission
import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

struct ImposedRulesTests {
    private var swarm = PlacementSwarm(nodes: 1)

    @Test mutating func `a policy reaches running tasks, and a stack can be exempt`() throws {
        try swarm.deploy("a_web")
        try swarm.deploy("a_db", ["allow.from": "web"])
        let ids = swarm.holders.map(\.id)
        try swarm.setPolicy(StackPolicy.defaultName) { ($0.allowTo, $0.allowFrom) = ("internet", "./*") }
        #expect(swarm.holders.map { $0.imposedRules?.allowTo } == ["internet", "internet"])
        let lists = try ["a_web", "a_db"].map {
            ServiceEndpoints(try swarm.service($0), in: swarm.store).optionLabels?[AllowRule.label]
        }
        #expect(lists == ["./*", "web"])
        try swarm.setPolicy("a") { ($0.allowTo, $0.allowFrom) = ("any", "any") }
        #expect(swarm.holders.map(\.id) == ids && swarm.holders.allSatisfy { $0.imposedRules?.allowTo == nil })
    }

    @Test mutating func `a caller stays within the policy`() throws {
        try swarm.setPolicy("a") { ($0.allowTo, $0.maxPriority) = ("internet:443", 5) }
        var refusals = [
            swarm.refusal {
                try $0.deploy("a_x") { $0.taskTemplate.networks = [NetworkAttachmentConfig(target: "host")] }
            }
        ]
        (swarm.principal.role, swarm.principal.stacks) = (.deployer, ["a", "b"])
        for (name, key, value) in [
            ("a_x", "allow.to", "internet"), ("a_x", "placement.priority", "6"), ("b_x", "placement.priority", "1"),
        ] {
            refusals.append(swarm.refusal { try $0.deploy(name, [key: value]) })
        }
        for (text, rule) in zip(refusals, ["[egress]", "[egress]", "[priority]", "[priority]"]) {
            #expect(text.contains(rule))
        }
        try swarm.deploy("a_x", ["allow.to": "203.0.113.7:443", "placement.priority": "5"])
        #expect(swarm.store.services.count == 1)
    }

    @Test mutating func `a stored service keeps its egress through ingress until the confirmation`() throws {
        var (inner, ingress) = (NetworkSpec(name: "inner"), NetworkSpec(name: "ingress"))
        (inner.isInternal, ingress.ingress) = (true, true)
        for spec in [inner, ingress] { try swarm.submit(.createNetwork(spec)) }
        func publish(_ spec: inout ServiceSpec) {
            spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "inner")]
            spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80)])
        }
        try swarm.create("old", 1, [:], publish)
        try swarm.exempt("old")
        try swarm.update("old") { $0.taskTemplate.containerSpec?.image = "v2" }
        try swarm.create("new", 1, [:], publish)
        swarm.expectPending("service old can no longer connect")
        let task = swarm.wanted("old")[0]
        #expect(task.egressList == nil && swarm.wanted("new")[0].egressList == "none")
        try swarm.confirmLevel()
        #expect(swarm.wanted("old").map(\.id) == [task.id] && swarm.wanted("old")[0].egressList == "none")
    }
}
