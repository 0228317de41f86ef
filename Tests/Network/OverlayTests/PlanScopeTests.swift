import SwarmCore
import Testing

@testable import LoadBalancer
@testable import Overlay

@Suite struct PlanScopeTests {
    private static let gateway = IPv4Address(10 << 24 | 1)
    private var applied = DesiredNetworking()
    private var observed = ObservedNetworking()

    private static func sandbox(_ id: String, _ number: Int) -> DesiredSandbox {
        let address = gateway.advanced(by: number)
        let interface = DesiredInterface(
            networkID: "net", address: address, prefixLength: 24, mac: MACAddress(derivedFrom: address))
        return DesiredSandbox(id: id, interfaces: [interface], defaultNetwork: "net")
    }

    /// Three containers that the kernel has as desired.
    init() {
        applied.networks["net"] = DesiredNetwork(
            id: "net", name: "net", subnet: IPv4Subnet(Self.gateway, prefixLength: 24).canonical, gateway: Self.gateway,
            mtu: 1500, vni: nil, isInternal: false, isIngress: false, nodeAddress: nil, services: [])
        observed.networks["net"] = ObservedNetwork()
        observed.networks["net"]?.mtu = 1500
        for (index, id) in ["a", "b", "c"].enumerated() {
            let sandbox = Self.sandbox(id, index + 1)
            applied.sandboxes[id] = sandbox
            var found = ObservedSandbox()
            (found.interfaces[0], found.defaultGateway) = (ObservedInterface(sandbox.interfaces[0]), Self.gateway)
            observed.sandboxes[id] = found
            observed.networks["net"]?.ports.insert(PortID(sandboxID: id, index: 0))
        }
    }

    @Test func `only new, changed and removed containers are looked at, with the same result`() {
        var desired = applied
        desired.sandboxes["a"] = nil
        desired.sandboxes["b"] = Self.sandbox("b", 7)
        desired.sandboxes["d"] = Self.sandbox("d", 8)
        #expect(PlanScope(desired, since: applied).ids(in: ["a": 0, "b": 0, "c": 0, "d": 0]) == ["a", "b", "d"])
        let plan = NetworkPlanner.plan(desired, from: observed, applied: applied)
        #expect(plan == NetworkPlanner.plan(desired, from: observed))
        #expect(plan.operations.contains(.detach(networkID: "net", port: PortID(sandboxID: "b", index: 0))))
    }

    @Test func `a change of the network itself concerns every container`() {
        var desired = applied
        desired.networks["net"]?.services = [VirtualService(id: "s", virtualIP: Self.gateway, backends: [])]
        #expect(!PlanScope(desired, since: applied).isEverything)
        desired.networks["net"]?.mtu = 1400
        #expect(PlanScope(desired, since: applied).isEverything)
        #expect(PlanScope(DesiredNetworking(), since: applied).isEverything)
    }
}
