import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Only `agent`, the sidecar of `web`, mounts the volume.
@Suite struct SidecarVolumeTests {
    private var swarm = PlacementSwarm(nodes: 2, onLoss: .wait)

    private mutating func addSidecar(_ volume: String = "data") throws {
        try swarm.create("agent", 1, ["sidecar.of": "web"]) { $0.mount(volume) }
    }

    @Test(arguments: [false, true]) mutating func `it moves with the partner`(isSidecarFirst: Bool) throws {
        if isSidecarFirst { try addSidecar() }
        try swarm.create("web", 1)
        let first = try swarm.task("web").id
        if !isSidecarFirst { try addSidecar() }
        #expect(try swarm.task("web").id == first && swarm.volume().node == "n1")
        try swarm.drain("n1")
        #expect(try swarm.nodes("web") + swarm.nodes("agent") == ["n2", "n2"] && swarm.volume().movedCopies.count == 1)
        #expect(!swarm.store.volumes.hasSeveralWriters("data"))
        try swarm.revive("n1")
        try swarm.lose("n2")
        #expect(try swarm.task("web").volumeWait == .dataLost)
    }

    @Test(arguments: [false, true]) mutating func `it has no data before the sidecar starts`(isFirst: Bool) throws {
        swarm.images = ["slow": .assigned]
        if !isFirst { try swarm.create("web", 1) }
        try swarm.create("agent", 1, ["sidecar.of": "web"]) {
            $0.mount("data")
            $0.taskTemplate.containerSpec?.image = "slow"
        }
        if isFirst { try swarm.create("web", 1) }
        #expect(try !swarm.volume().hasData)
        swarm.images = [:]
        swarm.settle()
        #expect(try swarm.volume().hasData)
    }

    @Test mutating func `only a name with one slot is tracked`() throws {
        try swarm.create("web", 2)
        try addSidecar()
        #expect(swarm.store.volumes.count == 0)
        try swarm.update("agent") { $0.mount("data{{.Task.Slot}}") }
        swarm.advance(30)
        #expect(swarm.store.volumes.all.map(\.node) == swarm.nodes("web"))
    }

    @Test mutating func `the sidecars of two services keep their own nodes' copies of one name`() throws {
        try swarm.create("web", 1)
        try swarm.create("api", 1)
        #expect(try swarm.create("agent", 1, ["sidecar.of": "web"]) { $0.mount("data") }.contains("volume.on-loss"))
        #expect(try swarm.create("log", 1, ["sidecar.of": "api"]) { $0.mount("data") }.contains("stays behind"))
        for name in ["api", "web"] { try swarm.update(name) { $0.taskTemplate.forceUpdate = 1 } }
        swarm.advance(30)
        #expect(swarm.counts("agent") == [1, 0] && swarm.counts("log") == [0, 1])
    }

    @Test mutating func `the partner's schedule saves it`() throws {
        let schedule = ["backup.target": "vault", "backup.schedule": "@every 10s"]
        try swarm.addTarget()
        #expect(!swarm.refusal { try $0.create("web", 1, schedule) }.isEmpty)
        try addSidecar()
        try swarm.create("web", 1, schedule)
        swarm.advance(15)
        #expect(try swarm.volume().backups.count == 1)
    }

    @Test mutating func `it does not rename the partner's dumps, and is released with its sidecar`() throws {
        try swarm.create("web", 1) { $0.mount("own") }
        try addSidecar()
        #expect(BackupCoverage(swarm.store).firstVolume(of: try swarm.service("web"), slot: 1) == "own")
        try swarm.submit(.removeService(id: try swarm.service("agent").id))
        #expect(try swarm.task("web").volumeClaims?.map(\.name) == ["own"])
    }
}
