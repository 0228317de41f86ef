import SwarmModel
import Testing

@testable import Compose

/// What is found out before a deployment changes anything, and what it then waits for.
@Suite struct PreflightTests {
    /// Two nodes with 2 CPUs and 1 GiB. The first has a label, the second the drivers `gelf` and `rclone`.
    private static let nodes: [Node] = (0..<2).map { index in
        var node = Node(id: "n\(index)")
        (node.status.state, node.spec.availability) = ("ready", "active")
        node.description.platform = Platform(architecture: "x86_64", os: "linux")
        node.description.resources = Resources(nanoCPUs: 2_000_000_000, memoryBytes: 1 << 30)
        node.spec.labels = index == 0 ? ["disk": "ssd"] : [:]
        let extra = [EnginePlugin(type: "Log", name: "gelf"), EnginePlugin(type: "Volume", name: "rclone")]
        node.description.engine.plugins = index == 0 ? [] : extra
        return node
    }

    private func warnings(_ keys: String, nodes: [Node] = PreflightTests.nodes) throws -> [String] {
        let text = "services: {a: {image: x, \(keys)}}\nvolumes: {here: {driver: rclone}, gone: {driver: other}}"
        return PlacementCheck.warnings(try specs(text), nodes: nodes)
    }

    @Test(arguments: [
        ("logging: {driver: splunk}", "has the log driver splunk"),
        ("volumes: ['gone:/d']", "has the volume driver other"),
        ("deploy: {placement: {constraints: [node.labels.disk==nvme]}}", "meets the constraint node.labels.disk==nvme"),
        ("runtime: runsc", "has the runtime runsc"),
        ("platform: linux/arm64", "runs the platform linux/arm64"),
        ("deploy: {resources: {reservations: {cpus: '2.5'}}}", "has 2.5 CPUs to reserve"),
        ("mem_reservation: 2g", "has 2048 MiB of memory to reserve"),
        (
            "deploy: {resources: {reservations: {generic_resources: [discrete_resource_spec: {kind: gpu, value: 1}]}}}",
            "has 1 of the generic resource gpu"
        ),
        (
            "logging: {driver: gelf}, deploy: {placement: {constraints: [node.labels.disk==ssd]}}",
            "both has the log driver gelf and meets the constraint node.labels.disk==ssd"
        ),
    ])
    func `a requirement that no node meets is named`(keys: String, words: String) throws {
        #expect(
            try warnings(keys) == ["service st_a: no available node \(words); its tasks cannot start until one does"])
    }

    @Test func `a service that one node can run gets no warning`() throws {
        let keys = "logging: {driver: gelf}, volumes: ['here:/d'], platform: linux/amd64, mem_reservation: 1g"
        #expect(try warnings(keys) == [])
        #expect(try warnings("logging: {driver: splunk}, scale: 0") == [])
        var drained = Self.nodes
        drained[1].spec.availability = "drain"
        #expect(try warnings(keys, nodes: drained).count == 2)
        drained[0].status.state = "down"
        #expect(
            try warnings(keys, nodes: drained) == ["no node is ready and active, so no task of the stack can start"])
    }

    @Test func `replicas that cannot share a node are counted`() throws {
        let port = "ports: [{target: 80, published: 80, mode: host}]"
        #expect(try warnings("\(port), scale: 2") == [])
        #expect(try warnings("\(port), scale: 3").joined().contains("only 2 of 3 replicas"))
        let limited = "deploy: {replicas: 5, placement: {max_replicas_per_node: 2}}"
        #expect(try warnings(limited).joined().contains("only 4 of 5 replicas"))
    }

    @Test(arguments: [
        ("driver: weave", "driver weave"), ("driver: bridge", "on one node"), ("ipam: {driver: x}", "IPAM driver x"),
        ("driver_opts: {com.docker.network.driver.mtu: 5}", "packet size"),
        ("ipam: {config: [subnet: 10.1.0.0/24, subnet: 10.2.0.0/24]}", "2 subnets"),
        ("ipam: {config: [subnet: 10.9.1.0/24]}", "overlaps with that of network old"),
    ])
    func `a network that cannot be created is named, unless it exists`(keys: String, words: String) throws {
        let specs = try specs("services: {a: {image: x, networks: [n]}}\nnetworks: {n: {\(keys)}}")
        var old = NetworkSpec(name: "old")
        old.ipamOptions = IPAM(configs: [IPAMConfig(subnet: "10.9.0.0/16")])
        var state = StackState(networks: [Network(id: "old", spec: old)])
        let found = CreationCheck.errors(specs, StackPlan(specs, over: state), over: state)
        #expect(found.count == 1 && found.joined().contains(words), "\(found)")
        state.networks.append(Network(id: "n", spec: NetworkSpec(name: "st_n")))
        #expect(CreationCheck.errors(specs, StackPlan(specs, over: state), over: state) == [])
    }

    @Test(arguments: ["''", "'true'", "'false'"])
    func `an encrypted network can be created, and one that exists without encryption is named`(value: String) throws {
        let network = "networks: {n: {driver_opts: {encrypted: \(value)}}}"
        let specs = try specs("services: {a: {image: x, networks: [n]}}\n" + network)
        #expect(CreationCheck.errors(specs, StackPlan(specs, over: StackState()), over: StackState()) == [])
        let clear = StackState(networks: [Network(id: "n", spec: NetworkSpec(name: "st_n"))])
        #expect(CreationCheck.warnings(specs, over: clear).joined().contains("stays clear text"))
        let encrypted = StackState(networks: specs.networks.map { Network(id: "n", spec: $0) })
        #expect(CreationCheck.warnings(specs, over: encrypted) == [])
    }

    @Test func `a secret driver is named`() throws {
        let specs = try specs("secrets: {s: {driver: vault}}")
        let found = CreationCheck.errors(specs, StackPlan(specs, over: StackState()), over: StackState())
        #expect(found.joined().contains("secret driver vault"))
    }

    /// The services that are sent while no task ever starts.
    private func sent(_ specs: StackSpecs, over state: StackState = StackState(), waits: Bool) -> [String] {
        var rollout = StackRollout(specs, StackPlan(specs, over: state), over: state, awaitsAll: waits)
        var result: [String] = []
        while case let ready = rollout.next(), !ready.isEmpty {
            result += ready
            for key in ready { rollout.receive(.applied(key)) }
        }
        return result
    }

    @Test func `a detached deployment waits only for health and completion`() throws {
        let specs = try specs(
            """
            services:
              app: {image: x, depends_on: [db, elsewhere]}
              db: {image: x}
              late: {image: x, depends_on: {db: {condition: service_healthy}}}
            """)
        #expect(sent(specs, waits: false) == ["db", "app"])
        #expect(sent(specs, waits: true) == ["db"])
    }

    @Test func `a cycle of depends_on does not block`() throws {
        let specs = try specs("services: {a: {image: x, depends_on: [b, a]}, b: {image: x, depends_on: [a]}}")
        #expect(sent(specs, waits: false) == ["b", "a"])
        #expect(sent(specs, waits: true) == ["b"])
    }

    @Test func `a renamed config does not make a detached deployment wait`() throws {
        func stack(_ name: String) throws -> StackSpecs {
            let services = "services: {a: {image: x, configs: [c]}, b: {image: x, configs: [c]}}"
            return try specs("\(services)\nconfigs: {c: {name: \(name), content: text}}")
        }
        let state = VersionTests.deployed(try stack("c1"))
        #expect(sent(try stack("c2"), over: state, waits: false) == ["a", "b"])
        #expect(sent(try stack("c2"), over: state, waits: true) == ["a"])
    }
}
