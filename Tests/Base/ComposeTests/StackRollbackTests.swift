import SwarmModel
import Testing

@testable import Compose

@Suite struct StackRollbackTests {
    private func stack(_ image: String, _ options: [String: String]) -> StackSpecs {
        var spec = ServiceSpec(name: "shop_web", labels: [:])
        for (key, value) in options { spec.labels?[ServiceOptionTable.prefix + key] = value }
        spec.taskTemplate.containerSpec = ContainerSpec(image: image)
        var specs = StackSpecs(namespace: "shop")
        specs.services = [StackService(key: "web", spec: spec, dependencies: [])]
        return specs
    }

    private func rollBack(_ files: [StackSpecs], history: [StackSpecs]) -> ServiceSpec {
        StackRollback(latest: files[1], deployed: files)
            .spec(restoring: files[0].services[0].spec, history: history.map { $0.services[0].spec })
    }

    @Test func `a rollback keeps the policy of separate updates, and takes back what came with the version`() {
        let files = [stack("v1", [:]), stack("v2", ["rebalance": "true", "allow.from": "none"])]
        let live = stack("v2", ["rebalance": "true", "allow.from": "none", "lb.rate-limit": "5/s", "ready.tcp": "80"])
        let restored = rollBack(files, history: [files[0], stack("v1", ["allow.from": "none"]), files[1], live])
        #expect(restored == stack("v1", ["allow.from": "none", "lb.rate-limit": "5/s"]).services[0].spec)
    }

    @Test func `a deployment that has only changed policy can be taken back`() {
        let files = [stack("v1", [:]), stack("v1", ["allow.from": "none"])]
        let restored = rollBack(files, history: files + [stack("v1", ["allow.from": "none", "lb.rate-limit": "5/s"])])
        #expect(restored == stack("v1", ["lb.rate-limit": "5/s"]).services[0].spec)
    }
}
