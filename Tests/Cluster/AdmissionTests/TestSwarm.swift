import Admission
import Store
import SwarmCore
import SwarmModel

/// A swarm's state that tests fill directly. The ID of every object is its name.
struct TestSwarm {
    static let admin = Principal(.daemon, role: .admin)
    /// A deployer who is limited to the stack `shop`.
    static let shop = Principal(.daemon, role: .deployer, credential: .token(id: "t", name: "ci"), stacks: ["shop"])

    private(set) var store = ObjectStore()

    static func labels(_ stack: String?) -> [String: String] { stack.map { [StackLabel.namespace: $0] } ?? [:] }

    /// A service that satisfies `baseline` before `edit` is applied.
    static func spec(
        _ name: String = "shop_web", stack: String? = "shop", _ edit: (inout ServiceSpec) -> Void = { _ in }
    ) -> ServiceSpec {
        var spec = ServiceSpec(name: name, labels: labels(stack))
        spec.taskTemplate.containerSpec = ContainerSpec(image: "busybox")
        spec.mode.replicated = ReplicatedMode(replicas: 1)
        edit(&spec)
        return spec
    }

    mutating func add(_ object: StoreObject) {
        _ = store.apply(Transaction(actions: [.create(object)], time: .zero), at: store.index + 1)
    }

    mutating func add(_ spec: ServiceSpec) { add(.service(Service(id: spec.name, spec: spec))) }

    mutating func addNetwork(_ name: String, stack: String?, driver: String = "overlay") {
        let spec = NetworkSpec(name: name, labels: Self.labels(stack), driverConfiguration: Driver(name: driver))
        add(.network(Network(id: name, spec: spec)))
    }

    mutating func set(_ policy: StackPolicy, for name: String = "shop") throws {
        add(.resource(CustomResource(id: "policy " + name, spec: try CustomResourceSpec(name: name, policy))))
    }

    /// Judges the spec as an update of the service of that name, or as a new service.
    func verdict(_ spec: ServiceSpec, as principal: Principal = shop) -> Verdict {
        let old = store.services[spec.name]
        var service = old ?? Service(id: spec.name)
        (service.spec, service.previousSpec) = (spec, old?.spec)
        return AdmissionCheck(store: store, principal: principal).verdict(on: service, replacing: old)
    }

    func refusals(_ spec: ServiceSpec, as principal: Principal = shop) -> [AdmissionRule] {
        verdict(spec, as: principal).refusals.map(\.rule)
    }

    /// The rules that refuse the service `shop_web` with this change.
    func refusals(as principal: Principal = shop, _ edit: (inout ServiceSpec) -> Void) -> [AdmissionRule] {
        refusals(Self.spec("shop_web", stack: "shop", edit), as: principal)
    }
}

extension ServiceSpec {
    var container: ContainerSpec {
        get { taskTemplate.containerSpec ?? ContainerSpec() }
        set { taskTemplate.containerSpec = newValue }
    }

    mutating func setOption(_ key: String, _ value: String) { labels?[ServiceOptionTable.prefix + key] = value }

    mutating func mountVolume(_ name: String, driver: String? = nil, options: [String: String]? = nil) {
        let config = VolumeOptions(driverConfig: Driver(name: driver, options: options))
        container.mounts = [Mount(type: "volume", source: name, target: "/data", volumeOptions: config)]
    }

    mutating func bind(_ path: String) { container.mounts = [Mount(type: "bind", source: path, target: "/host")] }

    mutating func join(_ network: String, aliases: [String]? = nil) {
        taskTemplate.networks = [NetworkAttachmentConfig(target: network, aliases: aliases)]
    }
}
