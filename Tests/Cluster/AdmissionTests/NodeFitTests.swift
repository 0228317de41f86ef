import Admission
import SwarmModel
import Testing

@Suite struct NodeFitTests {
    /// Two nodes with 2 CPUs and 1 GiB. The first has a label, the second the log driver `gelf`.
    private var nodes: [Node] = (0..<2).map { index in
        var node = Node(id: "n\(index)")
        node.status.state = "ready"
        node.spec.availability = "active"
        node.description.platform = Platform(architecture: "x86_64", os: "linux")
        node.description.resources = Resources(nanoCPUs: 2_000_000_000, memoryBytes: 1 << 30)
        node.spec.labels = index == 0 ? ["disk": "ssd"] : [:]
        node.description.engine.plugins = index == 0 ? [] : [EnginePlugin(type: "Log", name: "gelf")]
        return node
    }

    private func warnings(replicas: UInt64 = 1, _ edit: (inout ServiceSpec) -> Void) -> String {
        var spec: ServiceSpec = TestSwarm.spec("a", stack: nil, edit)
        spec.mode.replicated = ReplicatedMode(replicas: replicas)
        return NodeFit.findings(about: [spec], on: nodes).map(\.text).joined(separator: "\n")
    }

    @Test func `a requirement that no node meets is named`() {
        func names(_ words: String, _ edit: (inout ServiceSpec) -> Void) -> Bool {
            warnings(edit) == "service a: no available node \(words); its tasks cannot start until one does"
        }
        func reserving(_ resources: Resources) -> (inout ServiceSpec) -> Void {
            { $0.taskTemplate.resources = ResourceRequirements(reservations: resources) }
        }
        let found: [Bool] = [
            names("has the log driver splunk") { $0.taskTemplate.logDriver = Driver(name: "splunk") },
            names("has the runtime runsc") { $0.labels = ["com.swarmd.container.runtime": "runsc"] },
            names("runs the platform linux/arm64") {
                $0.taskTemplate.placement = Placement(platforms: [Platform(architecture: "arm64", os: "linux")])
            },
            names("has 2.5 CPUs to reserve", reserving(Resources(nanoCPUs: 2_500_000_000))),
            names("has 3 CPUs to reserve", reserving(Resources(nanoCPUs: 3_000_000_000))),
            names("has 2048 MiB of memory to reserve", reserving(Resources(memoryBytes: 2 << 30))),
            names("both has the log driver gelf and meets the constraint node.labels.disk==ssd") {
                $0.taskTemplate.logDriver = Driver(name: "gelf")
                $0.taskTemplate.placement = Placement(constraints: ["node.labels.disk==ssd"])
            },
        ]
        #expect(found == Array(repeating: true, count: 7))
    }

    @Test mutating func `only ready and active nodes count, and only for a service with tasks`() {
        let gelf: (inout ServiceSpec) -> Void = { $0.taskTemplate.logDriver = Driver(name: "gelf") }
        #expect(warnings(gelf) == "")
        nodes[1].spec.availability = "drain"
        #expect(warnings(gelf).contains("has the log driver gelf"))
        #expect(warnings(replicas: 0, gelf) == "")
        nodes[0].status.state = "down"
        #expect(warnings(gelf).contains("no node is ready and active"))
    }

    @Test func `replicas that cannot share a node are counted`() {
        var port = PortConfig(targetPort: 80, publishedPort: 80)
        port.publishMode = "host"
        let hosted: (inout ServiceSpec) -> Void = { [port] in $0.endpointSpec = EndpointSpec(ports: [port]) }
        #expect(warnings(replicas: 2, hosted) == "")
        #expect(warnings(replicas: 3, hosted).contains("only 2 of 3 replicas"))
        let limited: String = warnings(replicas: 5) {
            $0.taskTemplate.placement = Placement()
            $0.taskTemplate.placement?.maxReplicas = 2
        }
        #expect(limited.contains("only 4 of 5 replicas"))
    }
}
