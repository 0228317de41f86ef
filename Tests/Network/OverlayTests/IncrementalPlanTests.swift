import SwarmCore
import Testing

@testable import LoadBalancer
@testable import Overlay

/// A plan that starts from the applied state must equal one that compares everything with the kernel.
@Suite struct IncrementalPlanTests {
    private static let gateway = IPv4Address(10 << 24 | 1)
    private var desired = DesiredNetworking(tunnel: DesiredTunnel(address: IPv4Address(1)))
    private var found = ObservedNetwork()
    private var generator = SeededGenerator(seed: 13)

    private mutating func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }

    /// Few addresses, so that they often move between this node and others.
    private mutating func taskAddress() -> IPv4Address { Self.gateway.advanced(by: 1 + pick(12)) }

    private mutating func changeSomething() {
        let (address, isRemoval) = (taskAddress(), pick(3) == 0)
        switch pick(40) {
        case 0: desired.tunnel?.port += 1
        case 1...3:
            let peer = IPv4Address(UInt32(2 + pick(3)))
            desired.tunnel?.peers.formSymmetricDifference([peer])
        case 4...10:
            let interface = DesiredInterface(
                networkID: "net", address: address, prefixLength: 24, mac: MACAddress(derivedFrom: address))
            let sandbox = DesiredSandbox(id: "\(address)", interfaces: [interface], defaultNetwork: nil)
            desired.sandboxes[sandbox.id] = pick(2) == 0 ? nil : sandbox
        case 11...25:
            let node = IPv4Address(UInt32(1 + pick(4)))
            desired.networks["net"]?.remotes[address] = isRemoval ? nil : node
        default:
            let (number, hasMoved) = (pick(4), pick(8) == 0)
            let service = VirtualService(
                id: "s\(number)", virtualIP: Self.gateway.advanced(by: (hasMoved ? 110 : 100) + number),
                backends: [address, taskAddress()])
            desired.networks["net"]?.services[id: service.id] = isRemoval ? nil : service
        }
    }

    /// Follows the operations that the two ways of planning could differ in, and those that they depend on.
    private mutating func carryOut(_ plan: NetworkPlanner.Plan) {
        for operation in plan.operations {
            switch operation {
            case .openTunnel(_, let tunnel): (found.tunnel, found.forwarding) = (tunnel, ForwardingTable())
            case .setForwarding(_, let changes): for change in changes { found.forwarding.apply(change) }
            case .addVirtualIP(_, let address): found.virtualIPs.insert(address)
            case .removeVirtualIP(_, let address): found.virtualIPs.remove(address)
            case .setBalancer(_, let table): found.balancer = table
            default: break
            }
        }
    }

    @Test(arguments: [false, true])
    mutating func `both plans are equal after every random change`(isIngress: Bool) {
        desired.networks["net"] = DesiredNetwork(
            id: "net", name: "net", subnet: IPv4Subnet(Self.gateway, prefixLength: 24).canonical, gateway: Self.gateway,
            mtu: 1450, vni: 4097, isInternal: false, isIngress: isIngress,
            nodeAddress: isIngress ? Self.gateway.advanced(by: 253) : nil, services: [])
        found.mtu = 1450
        var applied: DesiredNetworking?
        func endpointOperations(_ plan: NetworkPlanner.Plan) -> [NetworkOperation] {
            plan.operations.filter { operation in
                switch operation {
                case .setForwarding, .addVirtualIP, .removeVirtualIP, .setBalancer: true
                default: false
                }
            }
        }
        for round in 0..<400 {
            for _ in 0...pick(3) { changeSomething() }
            var observed = ObservedNetworking()
            observed.networks["net"] = found
            let scope = PlanScope(desired, since: applied)
            #expect((AppliedNetwork("net", of: applied, scope: scope, observed: observed) == nil) == (round == 0))
            let plan = NetworkPlanner.plan(desired, from: observed, applied: applied)
            #expect(endpointOperations(plan) == endpointOperations(NetworkPlanner.plan(desired, from: observed)))
            carryOut(plan)
            applied = desired
        }
    }
}
