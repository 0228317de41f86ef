import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// `etcd` has three slots and `disruption.max=1`, and a node has room for one of its tasks.
struct AwaitedRoomTests {
    enum Room: CaseIterable { case replicaLimit, reservation, volumes }

    private func swarm(nodes: Int, _ room: Room) throws -> PlacementSwarm {
        var swarm = PlacementSwarm(nodes: nodes, onLoss: .wait)
        try swarm.create("etcd", 3, ["disruption.max": "1"], cpus: room == .reservation ? 4 : 0) {
            if room != .reservation { $0.taskTemplate.placement = Placement(maxReplicas: 1) }
            if room == .volumes { $0.mount("data-{{.Task.Slot}}") }
        }
        return swarm
    }

    @Test(arguments: Room.allCases, [["n1", "n2"], ["n2", "n1"]])
    func `a node that returns goes to the slot that a drain waits for`(room: Room, drained: [String]) throws {
        var swarm = try swarm(nodes: 3, room)
        for node in drained { try swarm.drain(node) }
        try swarm.changeNode(drained[0]) { $0.spec.availability = "active" }
        swarm.advance(60)
        #expect(swarm.counts("etcd") == (drained[0] == "n1" ? [1, 0, 1] : [0, 1, 1]))
    }

    @Test(arguments: [Room.replicaLimit, .reservation])
    func `a standby gives its node to a slot that is lost meanwhile`(room: Room) throws {
        var swarm = try swarm(nodes: 4, room)
        swarm.images = ["v1": .assigned]
        try swarm.drain("n1")
        try swarm.lose("n2")
        swarm.images = [:]
        swarm.settle()
        swarm.advance(60)
        #expect(swarm.wanted("etcd").filter(\.isServing).compactMap(\.nodeID).sorted() == ["n3", "n4"])
    }

    @Test(arguments: Room.allCases)
    func `if one slot at most lacks room, all drains end, whatever came before`(room: Room) throws {
        for seed in UInt64(1)...80 {
            var random = SeededGenerator(seed: seed)
            var swarm = try swarm(nodes: 5, room)
            var steps: [String] = []
            for step in 1...8 {
                let (node, verb) = ("n\(Int.random(in: 1...5, using: &random))", Int.random(in: 0..<9, using: &random))
                steps.append("\(verb) \(node)")
                switch verb {
                case 0...2: try swarm.drain(node)
                case 3: try swarm.changeNode(node) { ($0.spec.availability, $0.status.state) = ("active", "ready") }
                case 4, 5: try swarm.lose(node)
                case 6: swarm.images = ["v1": .assigned]
                case 7: try swarm.update("etcd") { $0.taskTemplate.forceUpdate = UInt64(step) }
                default: swarm.advance(200)
                }
            }
            swarm.images = [:]
            let nodes = swarm.store.nodes.sorted.map(\.id)
            let open = nodes.shuffled(using: &random).prefix(seed % 4 == 0 ? 3 : 2).sorted()
            for node in nodes.shuffled(using: &random) {
                try swarm.changeNode(node) {
                    $0.spec.availability = open.contains(node) ? "active" : "drain"
                    // A slot waits for the node that has its data.
                    if open.contains(node) || room == .volumes { $0.status.state = "ready" }
                }
            }
            swarm.advance(3000)
            let serving = swarm.wanted("etcd").filter(\.isServing).compactMap(\.nodeID).sorted()
            #expect(serving == open, "seed \(seed): \(steps)")
        }
    }
}
