import Store
import SwarmCore
import SwarmModel
import Testing

/// The catalog must give what a scan of all objects gives.
@Suite struct ObjectCatalogTests {
    private var store = ObjectStore()
    private var generator = SeededGenerator(seed: 5)

    private mutating func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }

    private mutating func changeSomething() {
        let (id, stack) = ("x\(pick(6))", [StackLabel.namespace: "Stack\(pick(8))"])
        var service: Service = store.services[id] ?? Service(id: id)
        (service.spec.name, service.spec.labels) = (id, stack)
        service.spec.endpointSpec = EndpointSpec(ports: [PortConfig(publishedPort: UInt32(1 + pick(60)))])
        var secret: Secret = store.secrets[id] ?? Secret(id: id)
        (secret.spec.name, secret.spec.labels) = (id, stack)
        secret.spec.labels?[StackLabel.versionOf] = "base\(pick(2))"
        let object: StoreObject = pick(2) == 0 ? .service(service) : .secret(secret)
        let write: StoreAction = store.object(object.kind, id) == nil ? .create(object) : .update(object)
        let action: StoreAction = pick(4) == 0 ? .remove(object.kind, id) : write
        _ = store.apply(Transaction(actions: [action], time: .zero), at: store.index + 1)
    }

    @Test mutating func `stacks, ports and versions of secrets are indexed`() {
        for _ in 0..<400 {
            changeSomething()
            let (services, secrets): ([Service], [Secret]) = (store.services.sorted, store.secrets.sorted)
            let own: [Service] = services.filter { $0.spec.labels?[StackLabel.namespace] == "Stack0" }
            #expect(store.services(with: .stack("Stack0")) == own)
            let hasSecret: Bool = secrets.contains { $0.spec.labels?[StackLabel.namespace] == "Stack0" }
            #expect(store.lookups.catalog.hasStack(named: "stack0") == (hasSecret || !own.isEmpty))
            let near: [Service] = services.filter {
                (16..<32).contains($0.spec.endpointSpec?.ports?[0].publishedPort ?? 0)
            }
            #expect(store.services(nearPorts: [20]) == near)
            for secret in secrets {
                let versions: [ObjectID] = secrets.filter { $0.spec.labels == secret.spec.labels }.map(\.id)
                #expect(store.lookups.catalog.versions(of: secret) == versions)
            }
        }
    }
}
