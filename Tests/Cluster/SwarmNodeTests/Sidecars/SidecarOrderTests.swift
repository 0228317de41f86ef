import Execution
import LoadBalancer
import Overlay
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// One node with `web`, a `proxy` that starts first and a `shipper` that starts after it.
struct SidecarOrderTests {
    private var node = NodeHarness()
    private var web = NodeHarness.spec("web")

    init() { web.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: 8080)]) }

    private mutating func start(_ options: [String: String] = [:]) throws {
        node.start()
        try add("proxy", options.merging(["sidecar.order": "first"]) { $1 })
        try add("shipper", options)
        for (key, value) in options { web.set(key, value) }
        _ = try node.createService(web)
    }

    private mutating func add(_ name: String, _ options: [String: String] = [:], restart: String? = nil) throws {
        var spec = NodeHarness.spec(name, image: name)
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: restart)
        for (key, value) in options.merging(["sidecar.of": "web"], uniquingKeysWith: { $1 }) { spec.set(key, value) }
        _ = try node.createService(spec)
    }

    private mutating func update(_ name: String, _ change: (inout ServiceSpec) -> Void) throws {
        var service = try #require(node.store.services.named(name))
        change(&service.spec)
        try node.demand(.updateService(id: service.id, version: service.version.index, service.spec, .init()))
    }

    private mutating func exit(_ name: String, code: Int = 0) throws {
        let container = node.containers.values.first { $0.isRunning && $0.info.name.hasPrefix(name) }
        node.exit(try #require(container).info.id, code: code)
    }

    private func tasks(_ name: String) -> [SwarmTask] { node.tasks(node.store.services.named(name)?.id ?? "") }
    private var backends: Int { node.networking.publishedPorts.flatMap(\.backends).count }
    private var running: [String] {
        node.containers.values.filter(\.isRunning).map { String($0.info.name.prefix { $0 != "." }) }.sorted()
    }

    @Test mutating func `they start in turn in one namespace, and serve once all are ready`() throws {
        try start(["ready.tcp": "80"])
        for (name, count) in [("proxy", 1), ("web", 2), ("shipper", 3)] {
            #expect(running.contains(name) && running.count == count && backends == 0)
            node.send(.agent(.task(try #require(tasks(name).first).id, .readiness(isReady: true))))
        }
        #expect(backends == 1 && node.networking.sandboxes.count == 1)
        #expect(node.requests.values.allSatisfy { $0.network == node.requests.values.first?.network })
    }

    @Test mutating func `an independent sidecar shares the resolver, and never costs its partner traffic`() throws {
        node.start()
        try add("one", ["sidecar.independent": "true"])
        try add("two", ["sidecar.independent": "true", "ready.tcp": "80"])
        _ = try node.createService(web)
        let partner = try #require(tasks("web").first)
        #expect(running == ["one", "two", "web"] && backends == 1)
        #expect(node.requests.values.count { $0.resolverOwner == partner.status.containerStatus?.containerID } == 2)
        let steps: [(edit: (inout ServiceSpec) -> Void, running: Int)] = [
            ({ $0.taskTemplate.forceUpdate = 1 }, 3), ({ $0.mode = .init(replicated: .init(replicas: 0)) }, 2),
            ({ $0.mode = .init(replicated: .init(replicas: 1)) }, 3),
        ]
        try exit("two", code: 1)
        for step in steps {
            #expect(backends == 1)
            try update("one", step.edit)
            #expect(backends == 1)
            node.advance(.seconds(15))
            #expect(running.count == step.running && tasks("web").map(\.id) == [partner.id])
        }
        try exit("web", code: 1)
        #expect(running.isEmpty)
    }

    @Test mutating func `all have the partner's lease, also after a restart of the daemon`() throws {
        web.set("fence.after", "20s")
        try start()
        node.advance(.seconds(5))
        #expect(
            running.count == 3 && Array(node.machine.agent.leases.values) == Array(repeating: .seconds(20), count: 3))
        node.checkedLeases = []
        node.restart()
        node.advance(.seconds(5))
        #expect(running.count == 3 && node.machine.agent.leases.count == 3)
        // Those of an earlier release have no lease that a guard could read.
        #expect(node.checkedLeases.isSubset(of: tasks("web").map(\.id)))
    }

    @Test mutating func `they stop backwards, after the drain`() throws {
        try start()
        (node.connections, node.ignoresStopSignals) = (1, true)
        try update("web") { $0.scale(to: 0) }
        node.advance(.seconds(2))
        #expect(node.gracePeriods.isEmpty && backends == 0)
        node.connections = 0
        node.advance(.seconds(1))
        for (count, name) in ["shipper", "web", "proxy"].enumerated() {
            #expect(node.gracePeriods.count == count + 1 && node.networking.sandboxes.count == 1)
            try exit(name)
        }
        #expect(node.store.tasks.count == 0 && node.containers.isEmpty)
    }

    @Test mutating func `a job ends with its own container, also across a restart of the daemon`() throws {
        (web.mode, web.endpointSpec) = (ServiceMode(replicatedJob: ReplicatedJobMode()), nil)
        try start()
        node.ignoresStopSignals = true
        try exit("web")
        node.restart()
        node.advance(.seconds(1))
        for name in ["shipper", "proxy"] {
            #expect(tasks("web").map(\.status.state) == [.running])
            try exit(name, code: 137)
        }
        node.advance(.seconds(10))
        #expect(["web", "proxy", "shipper"].flatMap(tasks).map(\.status.state) == [.complete, .shutdown, .shutdown])
    }

    @Test mutating func `a job fails if its sidecar never starts`() throws {
        (web.mode, web.endpointSpec) = (ServiceMode(replicatedJob: ReplicatedJobMode()), nil)
        web.taskTemplate.restartPolicy = RestartPolicy(condition: "none")
        node.start()
        node.missingImages["typo"] = "No such image"
        try add("typo", restart: "none")
        _ = try node.createService(web)
        node.advance(.seconds(1))
        #expect(tasks("web").map(\.status.err) == ["sidecar typo has failed, and is not restarted"])
    }

    @Test mutating func `a failed sidecar restarts in place, and a new partner gets new ones`() throws {
        try start()
        try exit("proxy", code: 1)
        #expect(backends == 0 && tasks("web").map(\.status.err) == ["waiting for sidecar proxy"])
        node.advance(.seconds(6))
        #expect(backends == 1 && tasks("web").map(\.status.err) == [nil])
        try exit("web", code: 1)
        #expect(running.isEmpty)
        node.advance(.seconds(6))
        #expect(running == ["proxy", "shipper", "web"] && backends == 1)
    }

    @Test mutating func `a sidecar's update drains one partner at a time`() throws {
        web.scale(to: 2)
        try start()
        node.connections = 1
        try update("proxy") { $0.taskTemplate.forceUpdate = 1 }
        node.advance(.seconds(2))
        #expect(backends == 1 && node.gracePeriods.isEmpty)
        node.connections = 0
        node.advance(.seconds(10))
        #expect(backends == 2 && node.gracePeriods.count == 2 && tasks("web").count == 2)
    }

    @Test mutating func `a sidecar without an image stops nothing that serves`() throws {
        try start()
        node.missingImages["typo"] = "No such image"
        try add("typo")
        try update("web") { $0.taskTemplate.forceUpdate = 1 }
        node.advance(.seconds(30))
        #expect(backends == 1 && node.gracePeriods.isEmpty)
        let status = try #require(node.store.services.named("web")?.updateStatus)
        #expect(status.isPaused && status.message?.hasSuffix("the sidecar typo.1") == true)
    }

    @Test(arguments: [[:], ["canary.steps": "50%:1m"]])
    mutating func `a version that makes a sidecar fail is rolled back`(options: [String: String]) throws {
        web.updateConfig = UpdateConfig(failureAction: "rollback")
        for (key, value) in options { web.set(key, value) }
        try start()
        node.advance(.seconds(1))
        try update("web") { $0.taskTemplate.forceUpdate = 1 }
        node.advance(.seconds(1))
        node.exit(try #require(tasks("shipper").last?.status.containerStatus?.containerID), code: 1)
        node.advance(.seconds(20))
        #expect(node.store.services.named("web")?.updateStatus?.state == "rollback_completed" && backends == 1)
    }

    @Test mutating func `sidecars that were created before a restart follow their partner to a new namespace`() throws {
        try start()
        try exit("web", code: 1)
        for (id, container) in node.containers where container.info.state == .created {
            let request = node.requests[id]
            node.containers[id]?.info.request = request
            if container.info.name.hasPrefix("proxy") {
                node.containers[id]?.info.request?.network = .namespace(path: "/old")
            }
        }
        node.restart()
        node.advance(.seconds(15))
        #expect(backends == 1 && tasks("proxy").count == 3 && tasks("shipper").count == 2)
    }

    @Test mutating func `a finished sidecar and a restart without managers cost no traffic`() throws {
        try start()
        try add("setup", restart: "on-failure")
        try exit("setup")
        node.advance(.seconds(10))
        node.restartAlone()
        #expect(backends == 1 && running.count == 3)
        try exit("web", code: 1)
        #expect(running.isEmpty)
    }
}
