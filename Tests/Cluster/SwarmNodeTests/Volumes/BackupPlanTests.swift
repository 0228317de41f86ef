import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// `db` has the volumes `data` and `wal` on n1. No operation ends by itself.
@Suite struct BackupPlanTests {
    private var swarm = PlacementSwarm(nodes: 2, onLoss: .wait)
    private var active: [VolumeOperation] { swarm.store.volumes.activeOperations }

    init() throws {
        swarm.stepResult = nil
        try swarm.addTarget()
        try swarm.create("db", 1, ["backup.target": "vault", "backup.schedule": "@every 10s"]) {
            $0.mount("data", "wal")
        }
    }

    @discardableResult private mutating func finishBackup() throws -> VolumeOperation {
        swarm.advance(11)
        let backup = try #require(active.first)
        var result = VolumeStepResult()
        for name in backup.names { result.snapshots[name] = .init(id: "s-" + name, bytes: 1) }
        try swarm.finishPhase(of: backup, result)
        return backup
    }

    @Test mutating func `two schedules on one volume take turns`() throws {
        try swarm.create("app", 1, ["backup.target": "vault", "backup.schedule": "@every 1s"]) { $0.mount("data") }
        let services = try (0..<6).map { _ in try finishBackup().backup?.series?.service }
        #expect(services.count { $0 == "db" } == 3 && services.count { $0 == "app" } == 3)
    }

    @Test mutating func `a verification waits for the first backup, and holds no other one up`() throws {
        try swarm.update("db") { $0.set("backup.verify", "@every 2s") }
        swarm.advance(5)
        #expect(swarm.store.volumes.activeVerifications.isEmpty)
        try finishBackup()
        let verification = try #require(swarm.store.volumes.activeVerifications.first)
        #expect(
            verification.names == ["data", "wal"] && VolumeDispatch(swarm.store).sparedSnapshots(of: []) == ["s-data"])
        try finishBackup()
        var result = VolumeStepResult(error: "failed", output: "rows")
        result.fault = .lasting
        try swarm.update("db") { $0.set("backup.verify", "@yearly") }
        try swarm.finishPhase(of: verification, result)
        try swarm.submit(
            .verify(
                .init(volume: "data", target: "vault", snapshot: "older"), node: nil, command: nil,
                timeoutNanoseconds: nil))
        try swarm.finishPhase(of: try #require(swarm.store.volumes.activeVerifications.first))
        #expect(try swarm.volume().lastVerification?.snapshot == "older")
        let failure = try swarm.volume().failedVerification
        #expect(failure?.error(withOutput: true) == "failed: rows" && failure?.error(withOutput: false) == "failed")
    }

    @Test(arguments: [nil, "damaged"])
    mutating func `a stack's restore ends a scheduled backup, and replaces all or nothing`(error: String?) throws {
        swarm.advance(11)
        let task = try swarm.task("db").id
        try swarm.submit(
            .restoreAll(
                ["data", "wal"].map { .init(.init(volume: $0, target: "vault", snapshot: "1"), node: nil) },
                stack: "shop"))
        let restores = active
        try #require(restores.map(\.action) == [.restore, .restore])
        try swarm.finishPhase(of: restores[0])
        #expect(try swarm.task("db").id == task)
        try swarm.finishPhase(of: restores[1], VolumeStepResult(error: error))
        #expect(swarm.store.volumes.all.map(\.copy.generation) == (error == nil ? [2, 2] : [1, 1]))
        #expect(try (swarm.task("db").id == task) == (error != nil) && swarm.counts("db") == [1, 0])
    }

    @Test func `a verification's container cannot reach what the task uses`() throws {
        var task = try swarm.task("db")
        task.serviceLabels?[ServiceOptionTable.prefix + "container.privileged"] = "true"
        for (source, isReadOnly) in [("/srv/live", false), ("/etc/db", true), ("/run/db", true), ("/db.sock", true)] {
            task.spec.containerSpec?.mounts?.append(
                Mount(type: "bind", source: source, target: source, readOnly: isReadOnly))
        }
        func request() throws -> ContainerRequest {
            var container = VerificationContainer(VerificationSubject(task: task, secrets: [], configs: [])) { path in
                path == "/db.sock" ? nil : .directory(path == "/scratch/link" ? "/etc" : ContainerPath.normalized(path))
            }
            container.directories = ["data": "/scratch"]
            return try container.request(id: "c", hostname: "n1")
        }
        #expect(try request().spec.mounts?.map(\.source) == ["/scratch", nil, nil, "/etc/db", nil])
        #expect(try request().network == .none && !request().isPrivileged)
        task.spec.containerSpec?.mounts?[0].volumeOptions = VolumeOptions(subpath: "link")
        #expect(throws: SwarmError(.failedPrecondition, "")) { try request() }
    }
}
