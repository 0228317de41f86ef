import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// The command's task stays assigned until a test reports another state.
struct ReleaseCommandTests {
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)

    private var web: Service { get throws { try swarm.service("web") } }
    private var images: [String] { swarm.wanted("web").map(\.image) }
    private var taskIDs: [ObjectID] { swarm.wanted("web").map(\.id) }
    private var jobs: [Service] { swarm.store.services.sorted.filter(\.spec.isReleaseJob) }
    private var commands: [SwarmTask] {
        swarm.store.tasks.sorted.filter { $0.runsReleaseCommand && !$0.status.state.isTerminal }
    }

    private mutating func create(
        _ replicas: UInt64 = 2, _ options: [String: String] = [:], _ change: (inout ServiceSpec) -> Void = { _ in }
    ) throws {
        try swarm.create("web", replicas, options.merging(["release.command": "migrate"]) { $1 }, change)
    }

    private mutating func release(
        _ replicas: UInt64 = 2, _ options: [String: String] = [:], _ change: (inout ServiceSpec) -> Void = { _ in }
    ) throws {
        try create(replicas, options, change)
        try exit(0)
    }

    private mutating func deploy(_ image: String, _ change: (inout ServiceSpec) -> Void = { _ in }) throws {
        try swarm.update("web") { spec in
            spec.taskTemplate.containerSpec?.image = image
            change(&spec)
        }
    }

    private mutating func begin() throws {
        try swarm.change(try #require(commands.first)) { $0.status.state = .running }
    }

    private mutating func exit(_ code: Int) throws {
        try #require(commands.count == 1)
        try swarm.change(commands[0]) { task in
            task.status.state = code == 0 ? .complete : .failed
            task.status.containerStatus = ContainerStatus(containerID: "c", exitCode: code)
        }
    }

    private mutating func rollBack() throws {
        var options = ServiceUpdateOptions()
        options.rollback = true
        let service: Service = try web
        try swarm.submit(.updateService(id: service.id, version: service.version.index, service.spec, options))
    }

    @Test mutating func `it runs with the new version's settings before any task is replaced`() throws {
        try release()
        let old: [ObjectID] = taskIDs
        try deploy("v2") { $0.taskTemplate.containerSpec?.env = ["A=1"] }
        swarm.advance(60)
        let container: ContainerSpec = try #require(commands.first?.spec.containerSpec)
        #expect(container.image == "v2" && container.env == ["A=1"])
        #expect(container.command == ["/bin/sh", "-c", "migrate"] && !commands[0].awaitsClient)
        #expect(try web.updateStatus?.state == "updating" && web.updateStatus?.reason == .releaseCommandRunning)
        #expect(taskIDs == old)
        try exit(0)
        swarm.advance(60)
        #expect(try web.updateStatus?.hasSucceeded == true)
        #expect(images == ["v2", "v2"] && jobs.isEmpty)
    }

    @Test mutating func `a path with plain words needs no shell`() throws {
        try swarm.create("web", 1, ["release.command": "/app migrate --to=head"])
        #expect(commands.first?.spec.containerSpec?.command == ["/app", "migrate", "--to=head"])
    }

    @Test(arguments: ["pause", "continue", "rollback"])
    mutating func `a failure changes nothing, and the same update runs it again`(action: String) throws {
        try release(3) { $0.updateConfig = UpdateConfig(failureAction: action) }
        let (spec, old) = (try web.spec, taskIDs)
        try deploy("v2") { $0.scale(to: 1) }
        try exit(3)
        swarm.advance(60)
        let status: UpdateStatus = try #require(try web.updateStatus)
        #expect(status.state == "rollback_completed" && status.reason == .releaseCommandFailed)
        #expect(status.message == "update rolled back: the release command exited with 3")
        #expect(try web.spec == spec && taskIDs == old && jobs.count == 1)
        try deploy("v2")
        #expect(commands.count == 1 && jobs.count == 1)
    }

    @Test mutating func `a failed job holds no network, and expires`() throws {
        try release()
        try swarm.submit(.createNetwork(NetworkSpec(name: "new")))
        try deploy("v2") { $0.taskTemplate.networks = [NetworkAttachmentConfig(target: "new")] }
        try exit(1)
        try swarm.submit(.removeNetwork(id: try #require(swarm.store.networks.named("new")).id))
        #expect(jobs.count == 1)
        swarm.advance(3700)
        #expect(jobs.isEmpty)
    }

    @Test(arguments: [false, true])
    mutating func `a new service has no task until it has succeeded`(isGlobal: Bool) throws {
        try create(3) { if isGlobal { $0.mode = ServiceMode(global: GlobalMode()) } }
        #expect(images.isEmpty)
        try exit(1)
        swarm.advance(60)
        #expect(try web.updateStatus?.awaitsReleaseRetry == true && images.isEmpty && commands.isEmpty)
        try swarm.update("web") { _ in }
        try exit(1)
        try deploy("v2")
        #expect(try web.previousSpec == nil && images.isEmpty)
        try exit(0)
        #expect(try web.updateStatus == nil && images == ["v2", "v2", "v2"])
    }

    @Test mutating func `a crash and scaling start the old version meanwhile, and no second command`() throws {
        try release()
        try deploy("v2")
        let command: [ObjectID] = commands.map(\.id)
        swarm.crash(swarm.wanted("web")[0])
        try swarm.update("web") { $0.scale(to: 3) }
        swarm.advance(30)
        #expect(images == ["v1", "v1", "v1"] && commands.map(\.id) == command)
        try exit(1)
        #expect(try web.spec.replicas == 3 && web.updateStatus?.state == "rollback_completed")
    }

    @Test mutating func `scaling, labels, restarts and rollbacks do not run it`() throws {
        try release()
        try deploy("v2")
        try exit(0)
        let changes: [(inout ServiceSpec) -> Void] = [
            { $0.scale(to: 3) }, { $0.labels?["a"] = "b" }, { $0.taskTemplate.containerSpec?.labels = ["a": "b"] },
            { $0.taskTemplate.forceUpdate = 1 }, { $0.set("release.command", "other") },
            { spec in
                spec.taskTemplate.containerSpec?.image = "v3"
                spec.skipReleaseCommand()
            },
        ]
        for change in changes {
            try swarm.update("web", change)
            #expect(jobs.isEmpty)
            swarm.advance(60)
        }
        #expect(try web.spec.options.action == nil && images == ["v3", "v3", "v3"])
        try rollBack()
        swarm.advance(60)
        #expect(jobs.isEmpty && images == ["v2", "v2", "v2"])
    }

    @Test mutating func `a second update waits for the first command, whose version never starts`() throws {
        try release()
        try deploy("v2")
        try begin()
        try deploy("v3")
        #expect(commands.map(\.image) == ["v2"])
        try exit(0)
        #expect(commands.map(\.image) == ["v3"] && images == ["v1", "v1"])
        try exit(1)
        #expect(try web.spec.taskTemplate.containerSpec?.image == "v1" && images == ["v1", "v1"])
    }

    @Test mutating func `a rollback does not wait for it, and cannot be undone without it`() throws {
        try release()
        let old: [ObjectID] = taskIDs
        try deploy("v2")
        try begin()
        try rollBack()
        #expect(try web.updateStatus?.state == "rollback_completed" && web.previousSpec == nil)
        #expect(commands.count == 1)
        try exit(0)
        #expect(taskIDs == old && jobs.isEmpty)
    }

    @Test mutating func `a command that hangs is stopped at the deadline, and the next waits for its end`() throws {
        try release(2, ["update.deadline": "1m"])
        try deploy("v2")
        try begin()
        try swarm.update("web") { $0.set("update.deadline", "2m") }
        swarm.ignoresStops = true
        swarm.advance(110)
        #expect(try web.updateStatus?.reason == .releaseCommandRunning && commands[0].desiredState == .complete)
        swarm.advance(20)
        #expect(try web.updateStatus?.message?.contains("did not finish within 2m0s") == true)
        try deploy("v3")
        #expect(commands.map(\.image) == ["v2"] && commands[0].desiredState >= .shutdown)
        swarm.ignoresStops = false
        swarm.settle()
        #expect(commands.map(\.image) == ["v3"])
    }

    @Test mutating func `removing its job cancels the update`() throws {
        try release()
        try deploy("v2")
        try swarm.submit(.removeService(id: jobs[0].id))
        #expect(try web.updateStatus?.reason == .releaseCommandFailed && images == ["v1", "v1"] && jobs.isEmpty)
    }

    @Test mutating func `a failure does not resume an earlier update that was paused`() throws {
        try release(3)
        try deploy("v2")
        swarm.images["v2"] = .failed
        try exit(0)
        #expect(try web.updateStatus?.state == "paused")
        let old: [ObjectID] = swarm.wanted("web").filter { $0.image == "v1" }.map(\.id)
        try deploy("v3")
        try exit(1)
        swarm.advance(60)
        #expect(try web.updateStatus?.state == "rollback_paused" && web.updateStatus?.reason == .releaseCommandFailed)
        #expect(!old.isEmpty && old.allSatisfy(taskIDs.contains))
    }

    @Test mutating func `a canary starts after it`() throws {
        try release(2, ["canary.steps": "50%:manual"])
        try deploy("v2")
        swarm.advance(590)
        #expect(images == ["v1", "v1"])
        try exit(0)
        swarm.advance(60)
        #expect(try web.updateStatus?.awaitsPromotion == true && images.sorted() == ["v1", "v1", "v2"])
    }

    @Test(arguments: ["stop-first", "start-first"])
    mutating func `it writes to a volume only where a new task could`(order: String) throws {
        try create(1) { spec in
            spec.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: "data", target: "/data")]
            spec.updateConfig = UpdateConfig(order: order)
        }
        let first: SwarmTask = try #require(commands.first)
        #expect(!first.writableStorage.isEmpty)
        try begin()
        try exit(0)
        #expect(swarm.nodes("web") == [first.nodeID])
        try deploy("v2")
        #expect(commands[0].nodeID == first.nodeID && commands[0].writableStorage.isEmpty == (order == "stop-first"))
        try exit(1)
        #expect(try web.updateStatus?.message?.contains("/data was read-only") == (order == "stop-first"))
    }

    @Test mutating func `jobs and swarms with older nodes refuse the option`() throws {
        let options: [String: String] = ["release.command": "migrate"]
        let ofJob: String = swarm.refusal {
            try $0.create("job", 1, options) { $0.mode = ServiceMode(replicatedJob: ReplicatedJobMode()) }
        }
        #expect(ofJob.contains("no release step"))
        try swarm.changeNode(swarm.store.nodes.sorted[0].id) { $0.description.featureLevel = .floor }
        #expect(swarm.refusal { try $0.create("web", 1, options) }.contains("feature level 18"))
    }

    @Test func `it runs once across a restart of the leader`() throws {
        var web = try RolloutHarness(replicas: 1)
        try web.update { $0.set("release.command", "migrate") }
        try web.deploy("v2")
        let job: ObjectID = try #require(web.service.pendingRelease?.jobID)
        web.node.restart()
        web.pass(30)
        let tasks: [SwarmTask] = web.node.tasks(job)
        #expect(tasks.map(\.status.state) == [.running] && web.service.pendingRelease?.jobID == job)
        web.node.exit(try #require(web.node.machine.agent.containerID(ofTask: tasks[0].id)), code: 0)
        web.pass(30)
        #expect(web.images == ["v2"] && web.node.store.featureLevelInUse == .newest)
    }
}
