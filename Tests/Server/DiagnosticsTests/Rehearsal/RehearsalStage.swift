import APITypes
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

/// A swarm of nodes `n1`, `n2` and so on with 4 CPUs each, whose state a rehearsal has made.
struct RehearsalStage {
    private(set) var store = ObjectStore()
    private(set) var time = Timestamp(nanoseconds: 1_800_000_000_000_000_000)

    init(nodes: Int, managers: Int = 1, onLoss: VolumeLossPolicy = .wait) {
        var cluster = Cluster(id: "c1")
        cluster.volumeOnLoss = onLoss
        let members = (1...nodes).map { number in
            let role = number <= managers ? "manager" : "worker"
            var node = Node(id: "n\(number)", spec: NodeSpec(role: role, availability: "active"))
            (node.status.state, node.description.featureLevel, node.description.hostname) = ("ready", .newest, node.id)
            node.description.resources = Resources(nanoCPUs: 4_000_000_000, memoryBytes: 8 << 30)
            return StoreAction.create(.node(node))
        }
        commit([.create(.cluster(cluster))] + members)
        var ingress = NetworkSpec(name: "ingress")
        ingress.ingress = true
        deploy(.createNetwork(spec: ingress))
    }

    mutating func commit(_ actions: [StoreAction]) {
        #expect(store.apply(Transaction(actions: actions, time: time), at: store.index + 1).rejected.isEmpty)
    }

    mutating func deploy(_ specs: ServiceSpec...) { for spec in specs { deploy(.service(spec: spec)) } }

    /// Without `settles`, the swarm is left in the middle of the change.
    mutating func deploy(_ step: RehearsalRequest.Step, settles: Bool = true) {
        var rehearsal = Rehearsal(store, at: time, for: .daemon)
        if let request = rehearsal.request(for: step) { rehearsal.submit(request, for: step, as: .daemon) }
        if settles { #expect(rehearsal.finish().findings(.refusal) == []) }
        store = rehearsal.store
        time = time + .seconds(settles ? 600 : 1)
    }

    func play(_ steps: RehearsalRequest.Step..., as principal: Principal = .daemon) -> RehearsalReport {
        Rehearsal(store, at: time, for: principal).play(RehearsalRequest(steps))
    }

    func play(_ spec: ServiceSpec, as principal: Principal = .daemon) -> RehearsalReport {
        play(.service(spec: spec), as: principal)
    }

    func node(of service: String) -> ObjectID { store.servingTasks(of: service).first?.nodeID ?? "" }

    func drain(_ id: ObjectID) -> RehearsalRequest.Step {
        .updateNode(id: id, spec: NodeSpec(role: store.nodes[id]?.spec.role ?? "", availability: "drain"))
    }

    func lose(_ id: ObjectID) -> RehearsalReport { Rehearsal(store, at: time, for: .daemon).play(losing: id) }

    static func service(
        _ name: String, image: String = "v1", replicas: UInt64 = 1, cpus: Int64 = 0, volume: String? = nil,
        port: UInt32? = nil, startsFirst: Bool = false, stack: String? = nil, on node: String? = nil,
        _ options: [String: String] = [:]
    ) -> ServiceSpec {
        var spec = ServiceSpec(name: name)
        spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: replicas))
        var labels = Dictionary(uniqueKeysWithValues: options.map { (ServiceOptionTable.prefix + $0.key, $0.value) })
        labels[StackLabel.namespace] = stack
        spec.labels = labels
        spec.taskTemplate.containerSpec = ContainerSpec(image: image)
        spec.taskTemplate.containerSpec?.mounts = volume.map { [Mount(type: "volume", source: $0, target: "/data")] }
        spec.taskTemplate.resources = ResourceRequirements(reservations: Resources(nanoCPUs: cpus * 1_000_000_000))
        spec.taskTemplate.placement = node.map { Placement(constraints: ["node.hostname==\($0)"]) }
        spec.endpointSpec = port.map { EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: $0)]) }
        spec.updateConfig = UpdateConfig(parallelism: 1, order: startsFirst ? "start-first" : "stop-first")
        return spec
    }
}

extension RehearsalReport {
    /// Such as `outage web`.
    var harms: [String] { findings(.harm).map { ([$0.kind.rawValue] + $0.services).joined(separator: " ") }.sorted() }

    var text: String { findings.map(\.text).joined(separator: "\n") }
}
