import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// The first task of each test lands on n1.
@Suite struct VolumeRecordTests {
    private func swarm(
        onLoss: VolumeLossPolicy? = .wait, _ options: [String: String] = [:], constraint: String? = nil
    ) throws -> PlacementSwarm {
        var swarm = PlacementSwarm(nodes: 3, onLoss: onLoss)
        try swarm.create("db", 1, options) { spec in
            spec.mount("data")
            if let constraint { spec.require(constraint) }
        }
        return swarm
    }

    @Test func `a task waits for its lost node until the user gives the data up`() throws {
        var swarm = try swarm()
        try swarm.lose("n1")
        swarm.advance(3 * 24 * 3600)
        #expect(try swarm.task("db").volumeWait == .dataLost)
        try swarm.submit(.startEmpty(volume: "data", node: "n3"))
        #expect(try swarm.counts("db") == [0, 0, 1] && swarm.task("db").volumeClaims?.first?.origin == .empty)
    }

    @Test func `a task that no other node takes does not fail over, and returns to its data`() throws {
        var swarm = try swarm(onLoss: .startEmpty, constraint: "node.hostname==n1")
        let copy: VolumeCopy = try swarm.volume().copy
        try swarm.lose("n1")
        try swarm.revive("n1")
        #expect(try swarm.counts("db") == [1, 0, 0] && swarm.volume().copy == copy)
    }

    @Test func `a node that returns before a failover has started keeps the data for good`() throws {
        var swarm = try swarm(onLoss: .startEmpty)
        let first: VolumeCopy = try swarm.volume().copy
        swarm.images["v1"] = .assigned
        try swarm.changeNode("n3") { $0.spec.availability = "pause" }
        try swarm.lose("n1")
        let failover: VolumeCopy = try swarm.volume().copy
        try swarm.lose("n2")
        try swarm.report(first, on: "n1")
        try swarm.changeNode("n1") { $0.status.state = "ready" }
        try swarm.report(failover, on: "n2")
        #expect(try swarm.volume().node == "n1" && swarm.nodes("db") == ["n1"])
    }

    @Test(arguments: [[:], ["placement.sticky": "true"]])
    func `a running task's volume that has no record gets one without a restart`(options: [String: String]) throws {
        var swarm = PlacementSwarm(nodes: 2)
        try swarm.create("db", 1, options) { $0.mount("data") }
        var task = try swarm.task("db")
        task.volumeClaims = nil
        swarm.commit([.update(.task(task)), .remove(.resource, TrackedVolume.resourceID(of: "data"))])
        swarm.settle()
        #expect(try swarm.task("db").id == task.id && swarm.task("db").volumeClaims?.map(\.name) == ["data"])
        #expect(try swarm.volume().hasData)
    }

    @Test func `a service that constraints keep apart has a volume of its own`() throws {
        var swarm = try swarm(constraint: "node.hostname==n1")
        let response: String = try swarm.create("other", 1) { spec in
            spec.mount("data")
            spec.require("node.hostname==n2")
        }
        #expect(response.contains("the swarm does not track") && swarm.counts("other") == [0, 1, 0])
        #expect(try swarm.volume().separateServices == ["other"] && swarm.volume().node == "n1")
        for name in ["db", "other"] { try swarm.submit(.removeService(id: try swarm.service(name).id)) }
        let again: String = try swarm.create("other", 1) { $0.mount("data") }
        try swarm.update("other") { $0.require("node.hostname==n3") }
        #expect(try !again.contains("volume") && swarm.volume().node == "n3" && swarm.counts("other") == [0, 0, 1])
    }

    @Test func `a task waits for the choice among several copies`() throws {
        var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)
        try swarm.submit(.noteCandidates(volume: "data", nodes: ["n2", "n3"], stack: nil))
        #expect(try swarm.create("db", 1) { $0.mount("data") }.contains("has data on n2, n3"))
        #expect(swarm.nodes("db") == ["-"])
        try swarm.submit(.adopt(volume: "data", node: "n3", stack: nil))
        #expect(swarm.counts("db") == [0, 0, 1])
    }

    @Test func `a spread service that is scaled up and down keeps the task with the data`() throws {
        var swarm = try swarm()
        let (task, copy): (SwarmTask, VolumeCopy) = (try swarm.task("db"), try swarm.volume().copy)
        try swarm.update("db") { spec in
            spec.scale(to: 3)
            spec.labels = ["com.swarmd.volume.per-node": "true"]
        }
        #expect(swarm.counts("db") == [1, 1, 1])
        try swarm.update("db") { $0.scale(to: 1) }
        #expect(try swarm.wanted("db").map(\.id) == [task.id] && swarm.volume().copy == copy)
    }

    @Test func `a node that rejoins under a new ID brings the data back`() throws {
        var swarm = try swarm()
        try swarm.lose("n1")
        swarm.addNode()
        try swarm.report(try swarm.volume().copy, on: "n4")
        #expect(swarm.nodes("db") == ["-"], "another machine's copy of the disk does not count")
        try swarm.changeNode("n4") { $0.description.hostname = "n1" }
        try swarm.report(try swarm.volume().copy, on: "n4")
        #expect(swarm.counts("db") == [0, 0, 0, 1])
    }

    @Test func `a restored swarm asks its nodes before it trusts a record`() throws {
        var swarm = try swarm()
        try swarm.update("db") { $0.scale(to: 0) }
        let backup: ObjectStore = swarm.store
        try swarm.submit(.move(volume: "data", to: "n2"))
        let moved: VolumeCopy = try swarm.volume().copy
        try swarm.restore(backup)
        for node in ["n1", "n2", "n3"] { try swarm.revive(node) }
        try swarm.update("db") { $0.scale(to: 1) }
        for node in ["n1", "n3", "new"] {
            try swarm.report(node == "n1" ? backup.volumes["data"]?.copy : nil, on: node)
        }
        #expect(try swarm.task("db").volumeWait == .temporary)
        try swarm.report(moved, on: "n2")
        #expect(try swarm.nodes("db") == ["n2"] && swarm.volume().copy == moved)
    }

    @Test(arguments: [true, false])
    func `a removed volume is made again, and a missing one is waited for`(wasRemoved: Bool) throws {
        var swarm = try swarm()
        let copy: VolumeCopy = try swarm.volume().copy
        try swarm.update("db") { $0.scale(to: 0) }
        try swarm.report(nil, on: "n1") { $0.removed["data"] = wasRemoved ? copy.id : nil }
        try swarm.update("db") { $0.scale(to: 1) }
        #expect(try swarm.task("db").volumeWait == (wasRemoved ? nil : .dataLost))
        guard !wasRemoved else { return }
        try swarm.report(copy, on: "n1")
        #expect(swarm.counts("db") == [1, 0, 0])
    }

    @Test func `a volume whose data is elsewhere neither moves nor is waited for`() throws {
        var swarm = try swarm()
        try swarm.report(nil, on: "n1") { $0.external = ["data"] }
        #expect(swarm.refusal { try $0.submit(.move(volume: "data", to: "n2")) }.contains("plugin's volume"))
        try swarm.lose("n1")
        #expect(try swarm.counts("db") == [0, 1, 0] && swarm.task("db").volumeClaims == nil)
    }

    @Test(arguments: [nil, "n3"])
    func `reassign gives a sticky slot what its next node has`(target: String?) throws {
        var swarm = try swarm(["placement.sticky": "true"])
        try swarm.removeNode("n1")
        try swarm.request(PlacementRequest(slot: 1, node: target), of: "db")
        #expect(try swarm.nodes("db") == [target ?? "n2"] && swarm.task("db").volumeClaims?.first?.origin == .existing)
        try swarm.lose(target ?? "n2")
        #expect(swarm.nodes("db") == ["-"])
    }

    @Test func `prune keeps what a service names in any slot or on the node`() throws {
        var swarm = try swarm()
        try swarm.create("other", 0) { $0.mount("slot-{{.Task.Slot}}", "on-{{.Node.Hostname}}") }
        let names: [String] = ["data", "data2", "slot-17", "slot-x", "on-n1", "on-n2"]
        let named: [String] = VolumeDispatch(swarm.store).named(among: names, on: try #require(swarm.store.nodes["n1"]))
        #expect(named == ["data", "slot-17", "on-n1"])
    }
}
