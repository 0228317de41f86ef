import Store
import SwarmCore
import SwarmModel
import Testing

struct UnenforcedLimitTests {
    @Test func `only a limit that a possible node of the service lacks is named`() throws {
        var swarm = PlacementSwarm(nodes: 2, onLoss: .wait)
        try swarm.changeNode("n2") { $0.description.unenforcedLimits = [.memory, .swap, .pids] }
        var spec = ServiceSpec(name: "web")
        func messages() -> [String] { UnenforcedLimit.all(of: spec, on: swarm.store.nodes.sorted).map(\.message) }
        #expect(messages().isEmpty)
        spec.taskTemplate.resources = .init(limits: ResourceLimit(nanoCPUs: 1_000_000_000, memoryBytes: 64 << 20))
        #expect(messages() == ["its memory limit is not enforced on n2, where the kernel lacks the memory controller"])
        spec.taskTemplate.placement = Placement(constraints: ["node.hostname==n1"])
        #expect(messages().isEmpty)
    }
}
