import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// `db` has written to `/srv/db` on n1.
@Suite struct BoundFolderTests {
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)

    init() throws {
        var use = FeatureUse(level: .floor)
        use.reached = .newest
        swarm.commit([try #require(try swarm.store.recording(use))])
        try swarm.create("db", 1, [:], Self.bind)
        try swarm.find(.disk, "/srv/db", in: swarm.task("db"))
    }

    private static func bind(_ spec: inout ServiceSpec) {
        spec.taskTemplate.containerSpec?.mounts = [Mount(type: "bind", source: "/srv/db", target: "/data")]
    }

    @Test mutating func `it keeps running on its drained node, also after an update, until it is freed`() throws {
        let first = try swarm.task("db")
        try swarm.drain("n1")
        #expect(try swarm.task("db").id == first.id && swarm.store.dataLeftBehind(on: "n1").count == 1)
        try swarm.update("db") { $0.taskTemplate.containerSpec?.image = "v2" }
        #expect(try swarm.counts("db") == [1, 0, 0] && swarm.task("db").spec.containerSpec?.image == "v2")
        try swarm.request(PlacementRequest(slot: 1, node: "n3"), of: "db")
        #expect(swarm.counts("db") == [0, 0, 1])
    }

    @Test(arguments: [true, false]) mutating func `it waits for its lost node until it is freed`(byOption: Bool) throws
    {
        try swarm.lose("n1")
        #expect(try swarm.task("db").status.reason == .folderNode)
        if byOption {
            try swarm.update("db") { $0.set("volume.on-loss", "start-empty") }
        } else {
            try swarm.request(PlacementRequest(slot: 1), of: "db")
        }
        #expect(swarm.counts("db") == [0, 1, 0])
    }

    @Test mutating func `more replicas and a renamed service go to the folder`() throws {
        try swarm.update("db") { $0.scale(to: 2) }
        #expect(swarm.counts("db") == [2, 0, 0])
        try swarm.submit(.removeService(id: swarm.service("db").id))
        try swarm.create("other", 1)
        try swarm.create("database", 1, [:], Self.bind)
        #expect(swarm.nodes("other") + swarm.nodes("database") == ["n1", "n1"])
    }

    @Test mutating func `its volumes and their other users stay with it`() throws {
        try swarm.update("db") { $0.taskTemplate.containerSpec?.mounts?.append(Mount(source: "data", target: "/more")) }
        try swarm.create("reader", 1) { $0.mount("data") }
        try swarm.drain("n1")
        swarm.crash(try swarm.task("reader"))
        swarm.advance(10)
        #expect(swarm.counts("db") + swarm.counts("reader") == [1, 0, 0, 1, 0, 0])
    }

    @Test(arguments: [
        ("/srv/db", "/data", true), ("/var/log/traefik", "/logs", false), ("/srv/logs", "/var/log/app", false),
        ("/var/run/docker.sock", "/sock", false), ("/dev/dri", "/dri", false), ("/tmp", "/work", false),
        ("/srv/scratch", "/tmp", false), ("/var/logbook", "/data", true),
    ])
    func `sockets, devices, logs and temporary folders bind no task`(source: String, target: String, binds: Bool) {
        #expect((Mount(type: "bind", source: source, target: target).hostFolder != nil) == binds)
    }
}
