import Dispatching
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// The node n1 is lost, and returns.
struct ResumptionTests {
    private var swarm = PlacementSwarm(nodes: 2, onLoss: .wait)

    private func running(_ name: String) -> [ObjectID] { swarm.wanted(name).filter(\.isServing).map(\.id).sorted() }

    @Test(arguments: ["volume", "constraint", "global", "sticky", "full"])
    mutating func `a task that could go nowhere else goes on, with its sidecar`(kind: String) throws {
        try swarm.create("db", kind == "full" ? 2 : 1, kind == "sticky" ? ["placement.sticky": "true"] : [:]) {
            if kind == "volume" { $0.mount("data") }
            if kind == "constraint" { $0.require("node.hostname==n1") }
            if kind == "global" { $0.mode = ServiceMode(global: .init()) }
            if kind == "full" { $0.taskTemplate.placement = Placement(maxReplicas: 1) }
        }
        try swarm.create("side", 1, ["sidecar.of": "db"])
        let before = running("db") + running("side")
        try swarm.lose("n1")
        swarm.advance(600)
        #expect(swarm.store.tasks(onNode: "n1").map(\.desiredState) == [.shutdown, .shutdown])
        #expect(Assignment(of: swarm.store, node: "n1").tasks.map(\.desiredState) == [.running, .running])
        try swarm.revive("n1")
        #expect(running("db") + running("side") == before && swarm.store.tasks.count == before.count)
        #expect(swarm.store.tasks.sorted.allSatisfy { $0.isResumable == nil && $0.isAbandoned == nil })
    }

    @Test(arguments: ["replaced", "updated", "scaled", "drained", "emptied"])
    mutating func `any other task stops`(event: String) throws {
        try swarm.create("db", 1) { if event != "replaced" { $0.mount("data") } }
        try swarm.create("side", 1, ["sidecar.of": "db"])
        let before = running("db") + running("side")
        try swarm.lose("n1")
        switch event {
        case "updated": try swarm.update("db") { $0.taskTemplate.forceUpdate = 1 }
        case "scaled": try swarm.update("db") { $0.scale(to: 0) }
        case "drained": try swarm.drain("n1")
        case "emptied": try swarm.submit(.startEmpty(volume: "data", node: nil))
        default: break
        }
        try swarm.revive("n1")
        #expect(before.allSatisfy { swarm.store.tasks[$0]?.status.state ?? .shutdown == .shutdown })
    }
}
