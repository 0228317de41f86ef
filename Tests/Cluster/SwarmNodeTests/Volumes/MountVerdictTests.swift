import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@Suite struct MountVerdictTests {
    private static let schedule = ["backup.target": "vault", "backup.schedule": "@daily"]
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)

    init() throws { try swarm.addTarget() }

    private func verdicts(_ name: String) throws -> [MountVerdict] {
        MountJudge(try swarm.service(name), in: swarm.store).verdicts()
    }

    @Test mutating func `a schedule names each mount that it leaves out`() throws {
        let response = try swarm.create("db", 1, Self.schedule) { spec in
            spec.mount("data", "bound", "served", "", "on-{{.Node.ID}}")
            for (index, type) in [(1, "none"), (2, "nfs")] {
                spec.taskTemplate.containerSpec?.mounts?[index].volumeOptions = VolumeOptions(
                    driverConfig: Driver(name: "local", options: ["type": type]))
            }
            spec.taskTemplate.containerSpec?.mounts?.append(
                Mount(type: "bind", source: "/etc/db", target: "/c", readOnly: true))
        }
        let all = try verdicts("db")
        #expect(all.map(\.fate) == [.followsTask, .eachNode, .shared, .followsTask, .eachNode, .eachNode])
        #expect(all.map(\.backup) == [.pending, .leftOut, .leftOut, .notAsked, .leftOut, .notAsked])
        for verdict in all {
            #expect(response.contains(verdict.subject + " is not backed up") == (verdict.backup == .leftOut))
        }
        #expect(!all.hasIdleSchedule)
        try swarm.report(nil, on: "n1") { $0.external = ["data"] }
        #expect(try verdicts("db").hasIdleSchedule)
    }

    @Test mutating func `a dump covers one volume, and a neighbour's copy all that share tasks`() throws {
        let response = try swarm.create("db", 1, Self.schedule.merging(["backup.command": "dump"]) { $1 }) {
            $0.mount("a", "b")
        }
        #expect(response.contains("volume b is not backed up"))
        try swarm.create("app", 1, Self.schedule) { $0.mount("a") }
        #expect(try verdicts("db").map(\.backup) == [.pending, .pending])
        try swarm.submit(.removeService(id: try swarm.service("app").id))
        #expect(try verdicts("db").map(\.backup) == [.pending, .leftOut])
    }

    @Test mutating func `spread replicas are warned of split data unless they have one node`() throws {
        let first = try swarm.create("web", 2, ["volume.per-node": "true"]) { spec in
            spec.mount("uploads")
            spec.require("node.hostname==n1")
        }
        #expect(!first.contains("uploads"))
        #expect(try swarm.update("web") { $0.require("node.hostname==n2") }.contains("that volume uploads has on n1"))
        try swarm.update("web") { $0.taskTemplate.placement = nil }
        try swarm.update("web") { $0.scale(to: 3) }
        #expect(try verdicts("web")[0].warnings.contains { $0.contains("volume uploads is split") })
    }

    @Test mutating func `an update and a node's removal name the data that they leave behind`() throws {
        try swarm.create("db", 1) { $0.mount("data") }
        try swarm.change(try swarm.task("db")) { task in
            task.status.containerStatus = ContainerStatus(containerID: "c", pid: 1, exitCode: 0)
            task.status.imageVolumes = ["/rows"]
        }
        let risks = DataRisks(in: swarm.store, for: .daemon).warnings(
            about: try #require(swarm.store.nodes["n1"]), isRemoval: true)
        // No task has written to the image's volume.
        #expect(risks.count == 1 && risks[0].contains("volume data has its data only on n1, and has no backup"))
        #expect(try !swarm.update("db") { $0.labels = ["a": "b"] }.contains("volume"))
        let response = try swarm.update("db") { $0.mount("renamed") }
        #expect(!response.contains("volume at /rows") && response.contains("takes the place of volume data"))
    }
}
