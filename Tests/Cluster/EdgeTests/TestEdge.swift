import APITypes
import Store
import SwarmCore
import SwarmModel

@testable import Edge

/// A store with a running edge. The ID of every object is its name.
struct TestEdge {
    var now = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    private(set) var settings = EdgeSettings(accountKey: "key", thumbprint: "print")
    private var store = ObjectStore()
    private var cached = EdgeState()

    init(variables: [String] = []) throws {
        put(.network(Network(id: "net", spec: NetworkSpec(name: "edge"))))
        var spec = ServiceSpec(
            name: "edge", endpointSpec: EndpointSpec(ports: [.init(targetPort: 80, publishedPort: 80)]))
        spec.taskTemplate.containerSpec = ContainerSpec(image: "traefik")
        spec.taskTemplate.containerSpec?.env =
            [
                EdgeService.passwordVariable + "=x", "TRAEFIK_ENTRYPOINTS_HTTPS_ADDRESS=:443",
                "TRAEFIK_ENTRYPOINTS_HTTP_ADDRESS=:80",
            ] + variables
        spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "net")]
        put(.service(Service(id: "edge", spec: spec)))
        var task = SwarmTask(id: "task")
        (task.serviceID, task.nodeID, task.desiredState, task.status.state) = ("edge", "node", .running, .running)
        put(.task(task))
        try configure { _ in }
    }

    static func team(_ stack: String) -> Principal { Principal(.daemon, role: .deployer, stacks: [stack]) }

    var state: EdgeState {
        mutating get {
            cached.update(store, at: now)
            return cached
        }
    }

    var due: [String] { mutating get { OrderQueue(state, at: now).due } }
    var served: [String] { mutating get { state.table.pairs.keys.sorted() } }

    mutating func pass(hours: Int) { now = now + .hours(hours) }

    mutating func configure(_ edit: (inout EdgeSettingsRequest) -> Void) throws {
        var request = EdgeSettingsRequest()
        edit(&request)
        try settings.apply(request)
        put(.resource(CustomResource(id: "settings", spec: try CustomResourceSpec(name: EdgeSettings.name, settings))))
    }

    /// Its router and its Traefik service are named `web`.
    mutating func site(_ name: String, _ hosts: [String], _ labels: [String: String] = [:], network: String = "net") {
        var spec = ServiceSpec(name: name)
        spec.labels = [
            StackLabel.namespace: String(name.prefix { $0 != "_" }), "traefik.enable": "true",
            "traefik.http.routers.web.rule": hosts.map { "Host(`\($0)`)" }.joined(separator: "||"),
            "traefik.http.services.web.loadbalancer.server.port": "80",
        ].merging(labels.map { ("traefik." + $0, $1) }) { $1 }
        spec.taskTemplate.networks = [NetworkAttachmentConfig(target: network)]
        put(.service(Service(id: name, spec: spec)))
    }

    mutating func remove(_ service: String) { apply(.remove(.service, service)) }

    func pair(_ name: String, _ hosts: String..., days: Int = 90) -> KeyPair {
        KeyPair(
            fingerprint: name, chain: String(repeating: "c", count: 3000), key: "k", hosts: hosts, issuer: "CA",
            notBefore: now, notAfter: now + .hours(24 * days))
    }

    mutating func edit(_ host: String, _ change: (inout EdgeCertificate, TestEdge) throws -> Void) throws {
        var record = try store.resources[host]?.spec.payload(as: EdgeCertificate.self) ?? EdgeCertificate(host: host)
        try change(&record, self)
        put(.resource(CustomResource(id: host, spec: try CustomResourceSpec(name: host, record))))
    }

    /// Ends with a certificate of that name, or with the failure.
    mutating func order(_ host: String, as name: String = "new", failing kind: OrderFailure.Kind? = nil) throws {
        try edit(host) { record, edge in
            record.beginOrder(edge.settings, at: edge.now)
            record.finishOrder(
                kind.map { .failure(OrderFailure($0, "refused")) } ?? .success(edge.pair(name, host)),
                from: edge.settings.directory, at: edge.now)
        }
    }

    private mutating func put(_ object: StoreObject) {
        apply(.remove(object.kind, object.id))
        apply(.create(object))
    }

    private mutating func apply(_ action: StoreAction) {
        let time = Timestamp(nanoseconds: Int64(store.index))
        _ = store.apply(Transaction(actions: [action], time: time), at: store.index + 1)
    }
}
