import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@Suite struct VolumeSharingTests {
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)

    @Test mutating func `replicas and readers run with their volume, and move with it`() throws {
        try swarm.create("static", 3) {
            $0.mount("data")
            $0.taskTemplate.containerSpec?.mounts?[0].readOnly = true
        }
        try swarm.create("web", 1) { $0.mount("data") }
        try swarm.update("web") { $0.scale(to: 3) }
        let home = try #require(swarm.volume().node)
        #expect(Set(swarm.nodes("web") + swarm.nodes("static")) == [home])
        try swarm.drain(home)
        let next = try #require(swarm.volume().node)
        #expect(next != home && swarm.nodes("web") + swarm.nodes("static") == Array(repeating: next, count: 6))
        #expect(swarm.counts("web").max() == 3)
    }

    @Test mutating func `a single reader of a project's volume goes to a writer that started elsewhere`() throws {
        func mount(_ spec: inout ServiceSpec, isReadOnly: Bool) {
            spec.mount("data")
            spec.taskTemplate.containerSpec?.mounts?[0].readOnly = isReadOnly
            spec.taskTemplate.containerSpec?.mounts?[0].volumeOptions = VolumeOptions(
                labels: [StackLabel.projectPath: "data"])
        }
        try swarm.create("static", 1) { mount(&$0, isReadOnly: true) }
        let first = try #require(swarm.nodes("static").first)
        try swarm.create("web", 1) {
            mount(&$0, isReadOnly: false)
            $0.taskTemplate.placement = Placement(constraints: ["node.id!=" + first])
        }
        #expect(swarm.nodes("web") != [first] && swarm.nodes("static") == swarm.nodes("web"))
    }

    @Test mutating func `replicas that avoid another user of their volume are spread`() throws {
        try swarm.create("first", 1) { $0.mount("data") }
        try swarm.create("web", 2, ["placement.avoid": "first"]) { $0.mount("data") }
        #expect(swarm.counts("first") == [1, 0, 0] && swarm.counts("web") == [0, 1, 1])
    }

    @Test mutating func `no move is tried for two users that avoid each other`() throws {
        try swarm.create("first", 1) { $0.mount("data") }
        try swarm.create("second", 1, ["placement.avoid": "first"]) { $0.mount("data") }
        #expect(swarm.store.volumes.operations.isEmpty && swarm.nodes("second") == ["-"])
    }

    @Test(arguments: 0..<5) mutating func `a service that asks for it is spread`(way: Int) throws {
        try swarm.create("web", 3, way == 0 ? ["volume.per-node": "true"] : [:]) { spec in
            spec.mount("data")
            if way == 1 { spec.taskTemplate.placement = Placement(maxReplicas: 2) }
            if way == 2 { spec.taskTemplate.containerSpec?.hostname = "web{{.Task.Slot}}" }
            if way == 3 { spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishMode: "host")]) }
            if way == 4 { spec.set("placement.sticky", "true") }
        }
        #expect(swarm.counts("web") == [1, 1, 1] && swarm.store.volumes.count == 0)
    }

    @Test mutating func `a drained replica takes its copy along, and the service stays spread`() throws {
        try swarm.create("web", 3, ["volume.per-node": "true"]) { $0.mount("data") }
        try swarm.update("web") { $0.labels = [:] }
        let slot = try #require(swarm.wanted("web").first { $0.nodeID == "n1" }?.slot)
        try swarm.drain("n1")
        let copy = try swarm.volume("data.\(slot)")
        #expect(swarm.store.volumes.count == 1 && copy.copy.generation == 2 && copy.claim.namedVolume == "data")
        #expect(swarm.claims("web")[slot - 1] == [copy.name] && swarm.nodes("web")[slot - 1] == copy.node)
        let verdicts = MountJudge(try swarm.service("web"), in: swarm.store).verdicts()
        #expect(verdicts.first?.warnings.first?.contains("volume data is split: the tasks on n2, n3") == true)
    }

    @Test(arguments: ["redis:7", "rabbitmq:4"])
    mutating func `members of a cluster never share a copy`(image: String) throws {
        func shape(_ spec: inout ServiceSpec) {
            spec.mount("data")
            spec.taskTemplate.containerSpec?.image = image
        }
        try swarm.create("db", 4, [:], shape)
        #expect(swarm.claims("db") == (1...4).map { ["data.\($0)"] } && swarm.counts("db").min() == 1)
        #expect(swarm.wanted("db").allSatisfy { $0.volumeClaims?.first?.namedVolume == "data" })
        try swarm.submit(.removeService(id: swarm.service("db").id))
        try swarm.create("db", 1, [:], shape)
        #expect(swarm.claims("db") == [["data.1"]])
    }

    @Test mutating func `a drain moves the volume of a service that is scaled to 0, where it may run`() throws {
        try swarm.create("db", 1) { $0.mount("data") }
        try swarm.update("db") {
            $0.scale(to: 0)
            $0.require("node.hostname!=n2")
        }
        try swarm.drain("n1")
        #expect(try swarm.volume().node == "n3" && swarm.store.dataLeftBehind(on: "n1").isEmpty)
    }

    @Test mutating func `the slot that ran last returns first`() throws {
        try swarm.create("db", 2) { $0.mount("data-{{.Task.Slot}}") }
        try swarm.lose(try #require(swarm.wanted("db")[0].nodeID))
        for count: UInt64 in [1, 0, 1] { try swarm.update("db") { $0.scale(to: count) } }
        #expect(swarm.claims("db") == [["data-2"]])
    }

    @Test mutating func `no backup is restored beside a spread writer without a lease`() throws {
        try swarm.addTarget()
        let options = [
            "fence.after": "20s", "volume.on-loss": "restore", "volume.max-age": "2h", "backup.target": "vault",
        ]
        try swarm.create("worker", 1, options) { $0.mount("data") }
        #expect(swarm.store.maximumBackupAge(ofVolume: "data") != nil)
        try swarm.create("web", 2, ["volume.per-node": "true"]) { $0.mount("data") }
        #expect(swarm.store.maximumBackupAge(ofVolume: "data") == nil)
    }
}
