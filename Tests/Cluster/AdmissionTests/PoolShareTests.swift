import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

/// The stack `shop` tries to use up what all stacks draw from.
@Suite struct PoolShareTests {
    private var swarm = TestSwarm()

    /// The shared network has 13 addresses, and the ingress network 28.
    init() throws {
        for (name, text) in [("proxy", "172.20.0.0/28"), ("ingress", "172.21.0.0/27")] {
            var network = Network(id: name, spec: NetworkSpec(name: name))
            (network.subnet, network.spec.ingress) = (IPv4Subnet(text), name == "ingress")
            network.gateway = network.subnet?.network.advanced(by: 1)
            swarm.add(.network(network))
        }
        try swarm.set(StackPolicy(shared: ["network:proxy"]), for: StackPolicy.defaultName)
    }

    private func attached(_ replicas: UInt64, name: String = "shop_web") -> ServiceSpec {
        TestSwarm.spec(name) { spec in
            spec.join("proxy")
            spec.mode.replicated?.replicas = replicas
        }
    }

    private mutating func addTasks(_ count: Int, of stack: String) {
        for slot in 1...count {
            var task = SwarmTask(id: "\(stack)\(slot)", spec: TaskSpec(), serviceID: "removed", slot: slot)
            task.serviceLabels = TestSwarm.labels(stack)
            task.networksAttachments = [NetworkAttachment(network: AttachedNetwork(id: "proxy"))]
            swarm.add(.task(task))
        }
    }

    @Test mutating func `a stack gets half of the addresses that the others leave`() throws {
        #expect(swarm.refusals(attached(6)) == [] && swarm.refusals(attached(7)) == [.poolShare])
        addTasks(4, of: "bank")
        #expect(swarm.refusals(attached(4)) == [] && swarm.refusals(attached(5)) == [.poolShare])
        addTasks(2, of: "shop")
        #expect(swarm.refusals(attached(2)) == [] && swarm.refusals(attached(3)) == [.poolShare])
        #expect(swarm.refusals(attached(40), as: TestSwarm.admin) == [])
        try swarm.set(StackPolicy(allowed: [.poolShare]))
        #expect(swarm.refusals(attached(40)) == [])
    }

    @Test mutating func `a service above the share can be updated, but cannot grow`() {
        var spec = attached(10)
        swarm.add(spec)
        spec.container.image = "nginx"
        #expect(swarm.refusals(spec) == [] && swarm.refusals(attached(11)) == [.poolShare])
        spec.setOption("autoscale.max", "11")
        #expect(swarm.refusals(spec) == [.poolShare])
    }

    @Test func `a deployment is judged as a whole`() {
        var review = DeploymentReview()
        review.services = [attached(3), attached(3, name: "shop_api")]
        #expect(review.verdicts(in: swarm.store, for: TestSwarm.shop).flatMap(\.refusals).map(\.rule) == [.poolShare])
    }

    @Test func `ingress addresses and automatic ports are shared`() {
        func refusals(replicas: UInt64 = 1, ports: UInt32 = 1, from first: UInt32? = nil) -> [AdmissionRule] {
            swarm.refusals { spec in
                spec.mode.replicated?.replicas = replicas
                let all = (1...ports).map { port in PortConfig(targetPort: port, publishedPort: first.map { $0 + port })
                }
                spec.endpointSpec = EndpointSpec(ports: all)
            }
        }
        #expect(refusals(replicas: 13, ports: 1384) == [] && refusals(replicas: 14) == [.poolShare])
        #expect(refusals(ports: 1385) == [.poolShare] && refusals(ports: 1385, from: 30_000) == [.poolShare])
    }

    @Test(arguments: [("persist.file", "/data/state", 32), ("export", "west", 500)])
    mutating func `persisted files and exports are shared`(key: String, value: String, share: Int) {
        for number in 1..<share { swarm.add(TestSwarm.spec("shop_\(number)") { $0.setOption(key, value) }) }
        #expect(swarm.refusals { $0.setOption(key, value) } == [])
        swarm.add(TestSwarm.spec("shop_last") { $0.setOption(key, value) })
        #expect(swarm.refusals { $0.setOption(key, value) } == [.poolShare])
    }

    @Test mutating func `tracked volumes are shared, and records count after their service has gone`() throws {
        func database(_ replicas: UInt64, volume: String = "shop_data") -> ServiceSpec {
            TestSwarm.spec("shop_db") { spec in
                spec.mountVolume(volume + "{{.Task.Slot}}")
                spec.mode.replicated?.replicas = replicas
            }
        }
        #expect(swarm.refusals(database(2500)) == [] && swarm.refusals(database(2501)) == [.poolShare])
        let record = TrackedVolume(name: "shop_data1", stack: "shop", copy: VolumeCopy(id: "c"), origin: nil)
        let id: ObjectID = TrackedVolume.resourceID(of: record.name)
        swarm.add(.resource(CustomResource(id: id, spec: try CustomResourceSpec(name: record.name, record))))
        #expect(swarm.refusals(database(2500)) == [])
        #expect(swarm.refusals(database(2500, volume: "shop_other")) == [.poolShare])
        swarm.add(database(6000))
        #expect(swarm.refusals(database(6000)) == [] && swarm.refusals(database(6001)) == [.poolShare])
    }

    @Test func `the room for the specifications of tasks is shared`() {
        func refusals(_ replicas: UInt64) -> [AdmissionRule] {
            swarm.refusals { spec in
                spec.container.env = ["A=" + String(repeating: "a", count: 64 << 10)]
                spec.mode.replicated?.replicas = replicas
            }
        }
        #expect(refusals(1000) == [] && refusals(1024) == [.poolShare])
    }

    @Test mutating func `the room for secrets and configs is shared`() throws {
        let data = String(repeating: "a", count: 1 << 20)
        func config(_ name: String, in stack: String) -> StoreObject {
            .config(Config(id: name, spec: ConfigSpec(name: name, labels: TestSwarm.labels(stack), data: data)))
        }
        func check(_ action: StoreAction, as principal: Principal = TestSwarm.shop) throws {
            try FileShareCheck(store: swarm.store, principal: principal).check([action])
        }
        for number in 0..<500 { swarm.add(config("bank_\(number)", in: "bank")) }
        for number in 0..<5 {
            try check(.create(config("shop_\(number)", in: "shop")))
            swarm.add(config("shop_\(number)", in: "shop"))
        }
        #expect(throws: SwarmError.self) { try check(.create(config("shop_5", in: "shop"))) }
        try check(.create(config("shop_5", in: "shop")), as: TestSwarm.admin)
        swarm.add(config("shop_5", in: "shop"))
        try check(.update(config("shop_5", in: "shop")))
    }

    @Test mutating func `the subnet pool is shared`() {
        var cluster = Cluster(id: "c1")
        cluster.defaultAddrPool = ["10.8.0.0/22"]
        swarm.add(.cluster(cluster))
        func refusals(_ subnet: String?) -> [AdmissionRule] {
            var spec = NetworkSpec(name: "shop_new", labels: TestSwarm.labels("shop"))
            spec.ipamOptions = IPAM(configs: [IPAMConfig(subnet: subnet)])
            return AdmissionCheck(store: swarm.store, principal: TestSwarm.shop).verdict(onNew: spec).refusals.map(
                \.rule)
        }
        #expect(refusals("10.8.0.0/23") == [] && refusals("10.8.0.0/16") == [.poolShare])
        for name in ["shop_a", "shop_b"] { swarm.addNetwork(name, stack: "shop") }
        #expect(refusals(nil) == [.poolShare] && refusals("10.8.3.0/29") == [.poolShare])
        #expect(refusals("10.9.0.0/16") == [])
    }
}
