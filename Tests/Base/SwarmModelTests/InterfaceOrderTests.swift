import SwarmModel
import Testing

@Suite struct InterfaceOrderTests {
    private func spec(_ networks: String...) -> ServiceSpec {
        var spec = ServiceSpec(name: "web")
        spec.taskTemplate.networks = networks.map { NetworkAttachmentConfig(target: $0) }
        spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80)])
        return spec
    }

    private func isIngressLast(after old: ServiceSpec?, at level: FeatureLevel = .newest) -> Bool {
        var service = Service(id: "s", spec: spec("a", "b"))
        service.chooseInterfaceOrder(after: old, at: level)
        var rolledBack = service
        rolledBack.spec = old ?? ServiceSpec()
        #expect(!rolledBack.isIngressLast)
        return service.isIngressLast
    }

    @Test func `an earlier release's service keeps its interfaces until its networks change`() {
        #expect(isIngressLast(after: nil) && isIngressLast(after: spec("a")))
        #expect(!isIngressLast(after: spec("b", "a")))
        #expect(!isIngressLast(after: nil, at: .volumes))
    }
}
