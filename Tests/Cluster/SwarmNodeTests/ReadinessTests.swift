import Execution
import LoadBalancer
import NameService
import Overlay
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Readiness probes and outside addresses, from the request to the balancer, on virtual time.
@Suite struct ReadinessTests {
    private static let tcp = "com.swarmd.ready.tcp"
    private static let outside = "com.swarmd.external.addresses"
    private var node = NodeHarness()

    init() throws {
        node.start()
        try node.demand(.createNetwork(NetworkSpec(name: "app")))
    }

    private static func spec(_ labels: [String: String], name: String = "web") -> ServiceSpec {
        var spec = NodeHarness.spec(name, networks: ["app"])
        spec.labels = labels
        return spec
    }

    private static func external(_ addresses: String, _ labels: [String: String] = [:]) -> ServiceSpec {
        var spec = spec(labels.merging([outside: addresses]) { $1 })
        (spec.mode, spec.taskTemplate.containerSpec) = (ServiceMode(), ContainerSpec())
        return spec
    }

    private mutating func update(_ id: ObjectID, _ change: (inout ServiceSpec) -> Void) throws {
        let service = try #require(node.store.services[id])
        var spec = service.spec
        change(&spec)
        try node.demand(.updateService(id: id, version: service.version.index, spec, ServiceUpdateOptions()))
    }

    private mutating func report(_ id: ObjectID, isReady: Bool) {
        node.send(.agent(.task(id, .readiness(isReady: isReady, reason: isReady ? "" : "tcp 80: refused"))))
    }

    private mutating func report(address: String, isReady: Bool) throws {
        let location = ProbeTarget.Location.external(try #require(IPv4Address(address)))
        let id = try #require(node.probes.first { $0.value.target.location == location }?.key)
        node.send(.agent(.externalReadiness(endpoint: id, isReady: isReady)))
    }

    /// The backends of the service's virtual IP, which must also be its DNS records.
    private func backends(_ id: ObjectID) throws -> [String] {
        let network = try #require(node.store.networks.named("app")).id
        let balanced = try #require(node.networking.networks[network]?.services.first { $0.id == id }).backends
        let record = try #require(node.names.directory.networks[network]?.services.first { $0.name == "web" })
        #expect(record.endpoints.map(\.address).sorted() == balanced)
        return balanced.map(\.description)
    }

    @Test mutating func `a task gets traffic only while its probe passes, and shows why it does not`() throws {
        let id = try node.createService(Self.spec([Self.tcp: "80"]))
        let task = try #require(node.tasks(id).first).id
        #expect(node.probes[task]?.readiness == .starting)
        for state in [TaskState.starting, .running] {
            report(task, isReady: false)
            let status = try #require(node.store.tasks[task]).status
            #expect(status.state == state && status.err == "not ready: tcp 80: refused" && status.message == status.err)
            #expect(try backends(id).isEmpty)
            report(task, isReady: true)
            #expect(try backends(id).count == 1 && node.store.tasks[task]?.status.err == nil)
        }
        #expect(node.tasks(id).count == 1 && node.gracePeriods.isEmpty)
    }

    @Test mutating func `adding, changing and removing the probe reaches a running task`() throws {
        let id = try node.createService(Self.spec([:]))
        let task = try #require(node.tasks(id).first).id
        #expect(node.probes.isEmpty)
        try update(id) { $0.labels = [Self.tcp: "80"] }
        #expect(try node.probes[task]?.readiness == .ready && backends(id).count == 1)
        try update(id) { $0.labels = [Self.tcp: "81"] }
        #expect(node.probes[task]?.target.settings.checks == [.tcp(port: 81)])
        report(task, isReady: false)
        try update(id) { $0.labels = [:] }
        #expect(try node.probes.isEmpty && backends(id).count == 1 && node.tasks(id).map(\.id) == [task])
    }

    @Test mutating func `removing the probe starts a task that waited for it`() throws {
        let id = try node.createService(Self.spec([Self.tcp: "80"]))
        try update(id) { $0.labels = [:] }
        #expect(node.running(id).count == 1)
    }

    @Test mutating func `the old version keeps its own probe during an update`() throws {
        var spec = Self.spec([Self.tcp: "80"])
        spec.updateConfig = UpdateConfig(order: "start-first")
        let id = try node.createService(spec)
        let old = try #require(node.tasks(id).first).id
        report(old, isReady: true)
        try update(id) {
            $0.labels = [Self.tcp: "8080"]
            $0.taskTemplate.containerSpec?.image = "next"
        }
        #expect(node.probes.count == 2)
        for (task, probe) in node.probes {
            #expect(probe.target.settings.checks == [.tcp(port: task == old ? 80 : 8080)])
        }
    }

    @Test(arguments: [false, true])
    mutating func `a restart keeps the verdict`(isReady: Bool) throws {
        let id = try node.createService(Self.spec([Self.tcp: "80"]))
        let task = try #require(node.tasks(id).first).id
        report(task, isReady: true)
        report(task, isReady: isReady)
        let network = try #require(node.store.networks.named("app")).id
        node.probes = [:]
        node.restartAlone()
        #expect(node.probes[task]?.readiness == (isReady ? .ready : .notReady))
        #expect(node.networking.networks[network]?.services.first?.backends.count == (isReady ? 1 : 0))
    }

    @Test mutating func `the probe stops when the task begins to drain`() throws {
        let id = try node.createService(Self.spec([Self.tcp: "80"]))
        report(try #require(node.tasks(id).first).id, isReady: true)
        node.connections = 1
        try update(id) { $0.mode.replicated?.replicas = 0 }
        #expect(node.probes.isEmpty && node.gracePeriods.isEmpty)
    }

    @Test mutating func `outside addresses are the endpoints of a service that gets no task`() throws {
        _ = try node.createService(Self.spec([:], name: "client"))
        var spec = Self.external("192.0.2.5,192.0.2.6")
        spec.endpointSpec = EndpointSpec(ports: [PortConfig(proto: "tcp", targetPort: 80, publishedPort: 8080)])
        let id = try node.createService(spec)
        #expect(try backends(id) == ["192.0.2.5", "192.0.2.6"] && node.probes.isEmpty)
        #expect(node.networking.publishedPorts.first?.backends.map(\.description) == ["192.0.2.5", "192.0.2.6"])
        try update(id) { $0.labels?[Self.outside] = "192.0.2.7" }
        #expect(try backends(id) == ["192.0.2.7"] && node.tasks(id).isEmpty)
        #expect(throws: SwarmError.self) { try update(id) { $0.mode.replicated?.replicas = 1 } }
        // Without the addresses it needs an image.
        #expect(throws: SwarmError.self) { try update(id) { $0.labels = [:] } }
    }

    @Test mutating func `an outside address that has traffic keeps it, and a new one waits for its probe`() throws {
        _ = try node.createService(Self.spec([:], name: "client"))
        let id = try node.createService(Self.external("192.0.2.5"))
        try update(id) { $0.labels = [Self.outside: "192.0.2.6,192.0.2.5", Self.tcp: "80"] }
        #expect(try backends(id) == ["192.0.2.5"] && node.probes.count == 2)
        try report(address: "192.0.2.6", isReady: true)
        try report(address: "192.0.2.5", isReady: false)
        #expect(try backends(id) == ["192.0.2.6"])
        try update(id) { $0.labels?[Self.tcp] = nil }
        #expect(try backends(id) == ["192.0.2.5", "192.0.2.6"] && node.probes.isEmpty)
        try update(id) { $0.labels?[Self.tcp] = "80" }
        try node.demand(.removeService(id: id))
        #expect(node.probes.isEmpty && node.machine.servingExternalEndpoints == [])
    }

    @Test(arguments: [
        ("127.0.0.1", "a loopback"), ("169.254.1.1", "a link-local"), ("224.0.0.1", "a multicast"),
        ("0.0.0.0", "an unspecified"), ("255.255.255.255", "a broadcast"), ("192.0.2.5,192.0.2.5", "twice"),
        ("10.0.1.200", "of network app"),
    ])
    mutating func `an unusable outside address is refused`(addresses: String, reason: String) {
        expectRefusal(Self.external(addresses), reason)
    }

    @Test mutating func `outside addresses are refused with everything that needs tasks or blocks egress`() throws {
        var closed = NetworkSpec(name: "closed")
        closed.isInternal = true
        try node.demand(.createNetwork(closed))
        let hostPort = PortConfig(proto: "tcp", targetPort: 80, publishedPort: 80, publishMode: "host")
        let changes: [(reason: String, change: (inout ServiceSpec) -> Void)] = [
            ("cannot be global", { $0.mode = ServiceMode(global: GlobalMode()) }),
            ("cannot be a job", { $0.mode = ServiceMode(replicatedJob: ReplicatedJobMode()) }),
            ("Set the replicas to 0", { $0.mode = ServiceMode(replicated: ReplicatedMode(replicas: 1)) }),
            ("a canary needs tasks", { $0.labels?["com.swarmd.canary.steps"] = "5%:manual" }),
            ("ready.cmd runs in a task", { $0.labels?["com.swarmd.ready.cmd"] = "true" }),
            ("host mode", { $0.endpointSpec = EndpointSpec(ports: [hostPort]) }),
            ("closed is internal", { $0.taskTemplate.networks = [NetworkAttachmentConfig(target: "closed")] }),
            ("host is not an overlay", { $0.taskTemplate.networks = [NetworkAttachmentConfig(target: "host")] }),
        ]
        for (reason, change) in changes {
            var spec = Self.external("192.0.2.5")
            change(&spec)
            expectRefusal(spec, reason)
        }
    }

    @Test mutating func `a job cannot have a probe`() {
        var spec = Self.spec([Self.tcp: "80"])
        spec.mode = ServiceMode(replicatedJob: ReplicatedJobMode())
        expectRefusal(spec, "ready.* cannot be used")
    }

    private mutating func expectRefusal(_ spec: ServiceSpec, _ reason: String) {
        let error = #expect(throws: SwarmError.self) { try node.createService(spec) }
        #expect(error?.message.contains(reason) == true, "\(reason): \(error?.message ?? "")")
        #expect(node.store.services.isEmpty)
    }
}
