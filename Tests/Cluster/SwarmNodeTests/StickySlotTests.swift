import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct StickySlotTests {
    private static let sticky = ["placement.sticky": "true"]

    /// `db.1` is on `n2` and `db.2` on `n3`, and the scheduler would now prefer `n1`.
    private func swarm() throws -> PlacementSwarm {
        var swarm = PlacementSwarm(nodes: 3)
        try swarm.changeNode("n1") { $0.spec.availability = "pause" }
        try swarm.create("db", 2, Self.sticky)
        try swarm.changeNode("n1") { $0.spec.availability = "active" }
        return swarm
    }

    @Test(arguments: [true, false])
    func `a slot waits for days for a node that is down or drained`(isDown: Bool) throws {
        var swarm = try swarm()
        try swarm.changeNode("n2") { if isDown { $0.status.state = "down" } else { $0.spec.availability = "drain" } }
        swarm.advance(3 * 24 * 3600)
        #expect(swarm.nodes("db") == ["-", "n3"])
        #expect(swarm.wanted("db").first?.status.err?.contains("waits for node n2, which is not available") == true)
        try swarm.changeNode("n2") { ($0.status.state, $0.spec.availability) = ("ready", "active") }
        #expect(swarm.counts("db") == [0, 1, 1])
    }

    @Test func `a slot stays through crashes, an update and a count of zero`() throws {
        var swarm = try swarm()
        for _ in 0..<8 {
            swarm.crash(try #require(swarm.wanted("db").first))
            swarm.advance(6)
            #expect(swarm.nodes("db") == ["n2", "n3"])
        }
        try swarm.update("db") { $0.taskTemplate.containerSpec?.image = "v2" }
        swarm.advance(60)
        #expect(swarm.nodes("db") == ["n2", "n3"] && swarm.wanted("db").map(\.image) == ["v2", "v2"])
        try swarm.update("db") { $0.scale(to: 0) }
        try swarm.update("db") { $0.scale(to: 3) }
        #expect(swarm.nodes("db") == ["n2", "n3", "n1"])
    }

    @Test func `scaling down removes the highest slot, as soon as a lower one serves`() throws {
        var swarm = try swarm()
        try swarm.changeNode("n2") { $0.status.state = "down" }
        try swarm.update("db") { $0.scale(to: 1) }
        #expect(swarm.wanted("db").map(\.slot) == [1, 2])
        try swarm.changeNode("n2") { $0.status.state = "ready" }
        #expect(swarm.wanted("db").map(\.slot) == [1])
    }

    @Test func `a service that is removed and created again finds its nodes`() throws {
        var swarm = try swarm()
        try swarm.submit(.removeService(id: try swarm.service("db").id))
        #expect(try swarm.create("db", 2, Self.sticky).contains("return to the nodes"))
        #expect(swarm.nodes("db") == ["n2", "n3"])
    }

    @Test func `a stopped service that becomes sticky can be told where its volumes are`() throws {
        var swarm = PlacementSwarm(nodes: 3)
        try swarm.create("db", 0)
        #expect(try swarm.update("db") { $0.set("placement.sticky", "true") }.contains("reassign --node"))
        try swarm.request(PlacementRequest(slot: 1, node: "n3"), of: "db")
        try swarm.update("db") { $0.scale(to: 1) }
        #expect(swarm.nodes("db") == ["n3"])
    }

    @Test func `adding the label binds the running tasks, and removing it frees them`() throws {
        var swarm = PlacementSwarm(nodes: 2)
        try swarm.create("db", 1)
        let tasks = swarm.wanted("db").map(\.id)
        try swarm.update("db") { $0.set("placement.sticky", "true") }
        #expect(swarm.wanted("db").map(\.id) == tasks)
        try swarm.changeNode("n1") { $0.status.state = "down" }
        #expect(swarm.nodes("db") == ["-"])
        try swarm.update("db") { $0.set("placement.sticky", nil) }
        #expect(swarm.counts("db") == [0, 1])
    }

    @Test(arguments: [nil, "n3"])
    func `only reassign frees the slot of a removed node`(target: String?) throws {
        var swarm = try swarm()
        try swarm.removeNode("n2")
        #expect(swarm.wanted("db").first?.status.err?.contains("which was removed") == true)
        try swarm.request(PlacementRequest(slot: 1, node: target), of: "db")
        #expect(swarm.nodes("db") == [target ?? "n1", "n3"])
        try swarm.changeNode(target ?? "n1") { $0.status.state = "down" }
        #expect(swarm.nodes("db").first == "-")
    }

    @Test func `requests that make no sense are refused`() throws {
        var swarm = try swarm()
        try swarm.create("web", 1)
        let cases = [
            (PlacementRequest(slot: 1), "db", "it has a task on node n2"),
            (PlacementRequest(slot: 9), "db", "has never had a node"),
            (PlacementRequest(slot: 1, node: "n9"), "db", "node n9 not found"),
            (PlacementRequest(slot: 1), "web", "has no com.swarmd.placement.sticky"),
            (PlacementRequest(), "db", "sticky slots stay"),
        ]
        for (request, name, text) in cases {
            #expect(swarm.refusal { try $0.request(request, of: name) }.contains(text))
        }
    }
}
