import Dispatching
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// `com.swarmd.*` labels from the request to the container, on virtual time.
@Suite struct ServiceOptionTests {
    private static let maxDelay = "com.swarmd.restart.max-delay"
    private static let privileged = "com.swarmd.container.privileged"
    private var node = NodeHarness()

    init() { node.start() }

    private mutating func create(
        _ labels: [String: String], replicas: UInt64 = 1, _ change: (inout ServiceSpec) -> Void = { _ in }
    ) throws -> ObjectID {
        var spec = NodeHarness.spec("web", replicas: replicas)
        spec.labels = labels
        spec.taskTemplate.restartPolicy = RestartPolicy(delay: 1_000_000_000)
        change(&spec)
        return try node.createService(spec)
    }

    private func running(_ id: ObjectID) -> [SwarmTask] { node.tasks(id).filter { $0.status.state == .running } }

    private func requests(_ id: ObjectID) -> [ContainerRequest] {
        running(id).compactMap { $0.status.containerStatus?.containerID }.compactMap { node.requests[$0] }
    }

    private mutating func crash(_ id: ObjectID) throws {
        node.exit(try #require(running(id).first?.status.containerStatus?.containerID), code: 1)
    }

    /// Ends the running task, and returns the milliseconds until its replacement runs, in steps of 100.
    private mutating func restartTime(_ id: ObjectID) throws -> Int {
        try crash(id)
        var waited = 0
        while running(id).isEmpty, waited < 20_000 {
            node.advance(.milliseconds(100))
            waited += 100
        }
        return waited
    }

    @Test(arguments: [false, true])
    mutating func `the restart delay doubles up to its limit and resets after a healthy run`(isJob: Bool) throws {
        let id = try create([Self.maxDelay: "6s"]) { spec in
            if isJob { spec.mode = ServiceMode(replicatedJob: ReplicatedJobMode()) }
        }
        // A job finds its last attempt by creation time, so no two attempts may have the same one.
        node.advance(.milliseconds(100))
        #expect(try (0..<7).map { _ in try restartTime(id) } == [1000, 2000, 4000, 6000, 6000, 6000, 6000])
        node.advance(.seconds(6))
        #expect(try (0..<2).map { _ in try restartTime(id) } == [1000, 2000])
    }

    @Test mutating func `without the option the delay is constant`() throws {
        let id = try create([:])
        #expect(try (0..<3).map { _ in try restartTime(id) } == [1000, 1000, 1000])
    }

    @Test mutating func `a delay of zero grows too, and a restarted manager continues the sequence`() throws {
        let id = try create([Self.maxDelay: "1m"]) { $0.taskTemplate.restartPolicy?.delay = 0 }
        #expect(try (0..<3).map { _ in try restartTime(id) } == [0, 100, 200])
        node.restart()
        node.advance(.seconds(1))
        #expect(try restartTime(id) == 400)
    }

    @Test mutating func `removing the option shortens a wait that has begun`() throws {
        let id = try create([Self.maxDelay: "1h"])
        for _ in 0..<4 { _ = try restartTime(id) }
        try crash(id)
        node.advance(.seconds(2))
        #expect(running(id).isEmpty)
        try node.updateService(id) { $0.labels = [:] }
        node.advance(.milliseconds(1100))
        #expect(running(id).count == 1)
    }

    @Test mutating func `other options reach tasks and endpoints in the assignment and replace nothing`() throws {
        try node.demand(.createNetwork(NetworkSpec(name: "front")))
        let id = try create([:], replicas: 2) { $0.taskTemplate.networks = [NetworkAttachmentConfig(target: "front")] }
        let before = running(id).map(\.id)
        for (text, value) in [("1m", Duration.seconds(60)), ("2m", .seconds(120)), (nil, nil)] {
            try node.updateService(id) { $0.labels?[Self.maxDelay] = text }
            node.advance(.seconds(10))
            let assignment = try #require(node.held?.assignment)
            #expect(assignment.services.map(\.options.restartMaxDelay) == [value])
            #expect(assignment.tasks.map(\.options.restartMaxDelay) == [value, value])
        }
        #expect(node.tasks(id).map(\.id) == before)
    }

    @Test mutating func `container options reach the runtime`() throws {
        let id = try create([
            Self.privileged: "true", "com.swarmd.container.shm-size": "128m",
            "com.swarmd.container.devices": "/dev/fuse:/dev/f:r",
        ])
        let request = try #require(requests(id).first)
        #expect(request.isPrivileged && request.host.sharedMemoryBytes == 128 << 20)
        #expect(request.host.devices == [DeviceMapping(hostPath: "/dev/fuse", containerPath: "/dev/f", access: "r")])
    }

    @Test mutating func `a container option is rolled out by the update policy and can be rolled back`() throws {
        let id = try create([:], replicas: 2) { $0.updateConfig = UpdateConfig(delay: 30_000_000_000) }
        try node.updateService(id) { $0.labels = [Self.privileged: "true"] }
        node.advance(.seconds(10))
        #expect(requests(id).map(\.isPrivileged) == [true, false])
        node.advance(.seconds(90))
        #expect(requests(id).map(\.isPrivileged) == [true, true])
        #expect(node.store.services[id]?.updateStatus?.state == "completed")
        var rollback = ServiceUpdateOptions()
        rollback.rollback = true
        try node.updateService(id, options: rollback) { _ in }
        node.advance(.seconds(30))
        #expect(requests(id).map(\.taskHost) == [nil, nil])
    }

    @Test mutating func `a failing update of a container option rolls back by itself`() throws {
        let id = try create([:]) { $0.updateConfig = UpdateConfig(failureAction: "rollback") }
        try node.updateService(id) { $0.labels = [Self.privileged: "true"] }
        node.advance(.seconds(1))
        try #require(requests(id).map(\.isPrivileged) == [true])
        try crash(id)
        node.advance(.seconds(30))
        #expect(node.store.services[id]?.updateStatus?.state == "rollback_completed")
        #expect(requests(id).map(\.isPrivileged) == [false])
    }
}
