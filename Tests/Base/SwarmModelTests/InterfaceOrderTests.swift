import SwarmModel
import Testing

@Suite struct InterfaceOrderTests {
    private func spec(_ networks: String...) -> ServiceSpec {
        var spec = ServiceSpec(name: "web")
        spec.taskTemplate.networks = networks.map { NetworkAttachmentConfig(target: $0) }
        spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80)])
        return spec
    }

    private func isIngressLast(after old: ServiceSpec?) -> Bool {
        var service = Service(id: "s", spec: spec("a", "b"))
        service.chooseInterfaceOrder(after: old)
        var rolledBack = service
        rolledBack.spec = old ?? ServiceSpec()
        #expect(!rolledBack.isIngressLast)
        return service.isIngressLast
    }

    @Test func `a service with ingress first keeps its interfaces until its networks change`() {
        #expect(isIngressLast(after: nil) && isIngressLast(after: spec("a")))
        #expect(!isIngressLast(after: spec("b", "a")))
    }
}
