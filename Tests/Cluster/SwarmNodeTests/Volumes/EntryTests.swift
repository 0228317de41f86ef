import Admission
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// An admin has given `shop_db` a path of its node. Tasks of the image `missing` never start.
@Suite struct EntryTests {
    private static let team = Principal(.daemon, role: .deployer, stacks: ["shop"])
    private var swarm = PlacementSwarm(nodes: 1, onLoss: .wait)

    init() throws {
        swarm.stepResult = nil
        swarm.images["missing"] = .assigned
        try swarm.addTarget()
        try swarm.create("shop_db", 1, ["backup.target": "vault", "primary.cmd": "true"]) {
            $0.labels?[StackLabel.namespace] = "shop"
            $0.mount("shop_data")
            $0.taskTemplate.containerSpec?.mounts?.append(Mount(type: "bind", source: "/srv", target: "/node"))
        }
        try swarm.update("shop_db") { $0.labels?[ServiceOptionTable.prefix + "primary.cmd"] = nil }
        swarm.principal = Self.team
    }

    private static func unbind(_ spec: inout ServiceSpec, image: String = "missing") {
        spec.taskTemplate.containerSpec?.mounts?.removeAll { $0.type == "bind" }
        spec.taskTemplate.containerSpec?.image = image
    }

    @Test(arguments: ["backup.command", "backup.verify-command"])
    mutating func `a command waits until the older task is replaced`(key: String) throws {
        let together: String = swarm.refusal { swarm in
            try swarm.update("shop_db") {
                Self.unbind(&$0)
                $0.set(key, "id")
            }
        }
        #expect(together.contains("\(key), and that would enter task shop_db.1"))
        try swarm.update("shop_db") { Self.unbind(&$0) }
        #expect(swarm.refusal { try $0.update("shop_db") { $0.set(key, "id") } }.contains("host path"))
        try swarm.update("shop_db") { Self.unbind(&$0, image: "v2") }
        swarm.advance(60)
        #expect(swarm.refusal { try $0.update("shop_db") { $0.set(key, "id") } } == "accepted")
    }

    @Test(arguments: ["ready.cmd", "drain.pre-stop"])
    mutating func `a return to the older task brings no command along`(key: String) throws {
        let original: ServiceSpec = try swarm.service("shop_db").spec
        try swarm.update("shop_db") {
            Self.unbind(&$0)
            $0.set(key, "id")
        }
        let mixed: String = swarm.refusal { try $0.update("shop_db") { $0.taskTemplate = original.taskTemplate } }
        #expect(mixed.contains("\(key), and that would enter task shop_db.1"))
        #expect(swarm.refusal { try $0.update("shop_db") { $0 = original } } == "accepted")
    }

    @Test mutating func `an admin's command stays, and comes back with its version`() throws {
        swarm.principal = .daemon
        try swarm.update("shop_db") { $0.set("backup.command", "dump") }
        let original: ServiceSpec = try swarm.service("shop_db").spec
        swarm.principal = Self.team
        try swarm.update("shop_db") { Self.unbind(&$0) }
        try swarm.update("shop_db") { $0 = original }
        try swarm.submit(.backup(volume: "shop_data", target: nil, mode: nil, command: nil))
        #expect(swarm.store.volumes.activeOperations.map(\.backup?.command) == ["dump"])
    }

    @Test mutating func `a request's own command enters what exec would`() throws {
        try swarm.update("shop_db") { Self.unbind(&$0) }
        let backup = VolumeCommand.backup(volume: "shop_data", target: nil, mode: nil, command: "id")
        swarm.principal = Principal(.daemon, role: .operator)
        #expect(swarm.refusal { try $0.submit(backup) }.contains("needs an admin"))
        swarm.principal = .daemon
        #expect(swarm.refusal { try $0.submit(backup) } == "accepted")
    }

    @Test mutating func `a stack gets no volume that has another stack's data`() throws {
        func create(_ name: String, in stack: String, _ swarm: inout PlacementSwarm) throws {
            try swarm.create(name, 1, ["backup.target": "vault"]) {
                $0.labels?[StackLabel.namespace] = stack
                $0.mount("shop_blog_data")
            }
        }
        swarm.principal = .daemon
        try create("shop_blog_db", in: "shop_blog", &swarm)
        try swarm.submit(.removeService(id: try swarm.service("shop_blog_db").id))
        swarm.principal = Self.team
        #expect(swarm.refusal { try create("shop_reader", in: "shop", &$0) }.contains("not part of stack shop"))
    }

    /// When this fails, ask of the new option whose data it reads (`SnapshotAccess`), which snapshots it removes
    /// (`BackupPacing`, `ShorterRetention`) and which containers it enters (`EntryCheck`). An option that replaces
    /// tasks reaches only those of its own spec, which admission judges.
    @Test func `every option that reaches live tasks has been reviewed`() {
        let reviewed: [Substring: Int] = [
            "allow": 2, "autoscale": 13, "backup": 10, "canary": 1, "cron": 9, "disruption": 1, "do": 1, "drain": 3,
            "export": 1, "external": 1, "failover": 1, "fault": 3, "lb": 2, "peer": 1, "placement": 5, "primary": 4,
            "publish": 3, "ready": 7, "rebalance": 1, "reschedule": 1, "restart": 1, "sidecar": 1, "update": 2,
            "volume": 5, "identity": 1, "release": 1,
        ]
        let keys: [String] = ServiceOptionTable.rows.filter { !$0.replacesTasks }.map(\.key)
        #expect(Dictionary(grouping: keys) { $0.prefix { $0 != "." } }.mapValues(\.count) == reviewed)
        #expect(EntryCheck.options.isSubset(of: keys))
    }
}
