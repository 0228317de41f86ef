import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

struct FormerManagerTests {
    private var swarm = PlacementSwarm(nodes: 3)

    init() throws {
        for id in ["n1", "n2"] { try swarm.changeNode(id) { $0.spec.role = "manager" } }
        var node = try #require(swarm.store.nodes["n2"])
        node.spec.role = "worker"
        try swarm.submit(.updateNode(id: "n2", version: node.version.index, node.spec))
    }

    @Test(arguments: [
        ("n2", "heartbeat failure", false, true), ("n2", "heartbeat failure", true, false),
        ("n2", NodeStatus.leftMessage, false, false), ("n3", "heartbeat failure", false, false),
    ])
    mutating func `keys are lost only with a manager that neither left nor was wiped`(
        id: String, message: String, isWiped: Bool, isLost: Bool
    ) throws {
        try swarm.changeNode(id) { ($0.status.state, $0.status.message) = ("down", message) }
        let response = try swarm.submit(.removeNode(id: id, force: false, isWiped: isWiped))
        #expect(swarm.store.cluster?.lostKeys?.nodes == (isLost ? [id] : nil))
        #expect((response == .done) == !isLost)
    }

    @Test mutating func `a demoted node becomes an ordinary worker after an unbroken time of being ready`() throws {
        var former = FormerManagers()
        func time(_ probations: Int) -> Instant { .zero + FormerManagers.probation * probations }
        #expect(former.step(swarm.store, at: time(0)).isEmpty)
        try swarm.changeNode("n2") { $0.status.state = "down" }
        #expect(former.step(swarm.store, at: time(1)).isEmpty)
        try swarm.changeNode("n2") { $0.status.state = "ready" }
        #expect(former.step(swarm.store, at: time(2)).isEmpty)
        swarm.commit(former.step(swarm.store, at: time(3)))
        #expect(try swarm.submit(.removeNode(id: "n2", force: true)) == .done)
    }
}
