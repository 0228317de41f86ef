import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@Suite struct MountedVolumeTests {
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)

    private mutating func note(_ name: String, on nodes: ObjectID...) throws {
        try swarm.submit(.noteMounted(MountedVolume(name: name, stack: nil, nodes: nodes, isShared: true)))
    }

    @Test mutating func `tasks run only where the volume is, and wait for a further node`() throws {
        try note("files", on: "n3")
        try swarm.create("web", 2) { $0.mount("files") }
        #expect(swarm.counts("web") == [0, 0, 2])
        try swarm.drain("n3")
        #expect(try swarm.task("web").status.err?.contains("volume files") == true)
        try note("files", on: "n2", "n3")
        #expect(swarm.counts("web") == [0, 2, 0])
    }

    @Test mutating func `each slot goes to its own volume`() throws {
        try note("disk1", on: "n3")
        try note("disk2", on: "n3")
        try swarm.create("db", 2) { $0.mount("disk{{.Task.Slot}}") }
        #expect(swarm.counts("db") == [0, 0, 2])
    }

    @Test mutating func `tracked data never becomes a mount`() throws {
        try swarm.create("db", 1) { $0.mount("data") }
        try note("data", on: "n3")
        #expect(try !swarm.volume().isExternal)
    }
}
