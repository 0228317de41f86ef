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

    @Test func `a rollback keeps the policy of separate updates, and takes back what came with the version`() {
        let later = [stack("v2", ["rebalance": "true"]), stack("v2", ["rebalance": "true", "allow.from": "none"])]
        let running = stack(
            "v2", ["rebalance": "true", "allow.from": "none", "lb.rate-limit": "5/s", "ready.tcp": "80"])
        let restored = StackRollback.specs(of: stack("v1", [:]), later: later, running: running.services.map(\.spec))
        #expect(restored.services == stack("v1", ["allow.from": "none", "lb.rate-limit": "5/s"]).services)
    }
}
