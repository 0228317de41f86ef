import Orchestration
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// All volumes begin on n1, and no move ends.
@Suite struct MoveTurnTests {
    private var swarm = PlacementSwarm(nodes: 2, onLoss: .wait)

    private mutating func create(_ names: [String]) throws {
        try swarm.changeNode("n2") { $0.spec.availability = "pause" }
        for name in names {
            try swarm.create(name, 1) { spec in
                spec.mount(name)
                spec.labels = [StackLabel.namespace: String(name.prefix(4))]
            }
        }
        try swarm.changeNode("n2") { $0.spec.availability = "active" }
        swarm.stepResult = nil
    }

    @Test mutating func `one stack's moves do not hold up another's drain`() throws {
        try create(["shop_1", "shop_2", "shop_3", "blog_1"])
        for name in ["shop_1", "shop_2"] { try swarm.submit(.move(volume: name, to: "n2")) }
        try swarm.drain("n1")
        #expect(swarm.store.volumes.activeOperations.flatMap(\.names).sorted() == ["blog_1", "shop_1", "shop_2"])
        #expect(MoveTurns(in: swarm.store).wait(of: try swarm.volume("shop_3"))?.cause == .ownShare)
    }

    @Test mutating func `a token's moves have one share, and an admin's find room`() throws {
        let names: [String] = (1...32).map { "shop_\($0)" }
        try create(names + ["shop_last", "wiki_1", "blog_1"])
        swarm.principal = Principal(.daemon, role: .operator, stacks: ["shop", "wiki"])
        for name in names { try swarm.submit(.move(volume: name, to: "n2")) }
        for name in ["shop_last", "wiki_1"] {
            var copy: PlacementSwarm = swarm
            #expect(throws: SwarmError(.resourceExhausted, "")) { try copy.submit(.move(volume: name, to: "n2")) }
        }
        swarm.principal = Principal(.daemon, role: .operator, stacks: ["blog"])
        try swarm.submit(.move(volume: "blog_1", to: "n2"))
        swarm.principal = .daemon
        try swarm.submit(.move(volume: "shop_last", to: "n2"))
        #expect(swarm.store.volumes.activeOperations.count == 34)
    }
}
