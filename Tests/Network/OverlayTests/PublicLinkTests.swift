import SwarmCore
import Testing

@testable import LoadBalancer
@testable import Overlay

private func ip(_ text: String) -> IPv4Address { IPv4Address(text) ?? IPv4Address(0) }

/// A node with a private address, a private peer and a public one, which each run a task.
@Suite struct PublicLinkTests {
    private let near = ip("198.18.0.2")
    private let far = ip("203.0.113.3")
    private let nearTask = ip("10.0.1.8")
    private let farTask = ip("10.0.1.9")
    private var desired = DesiredNetworking()
    private var observed = ObservedNetworking()

    init() {
        desired.networks["app"] = DesiredNetwork(
            id: "app", name: "app", subnet: IPv4Subnet(ip("10.0.1.0"), prefixLength: 24), gateway: ip("10.0.1.1"),
            mtu: 65_485, vni: 4097, isInternal: false, isIngress: true, nodeAddress: ip("10.0.1.254"), services: [],
            remotes: [nearTask: near, farTask: far])
        desired.tunnel = DesiredTunnel(address: ip("198.18.0.1"), peers: [near, far])
        observed.linkMTUs = [ip("198.18.0.1"): 1500]
        observed.networks["app"] = ObservedNetwork()
        take(nil)
    }

    private var found: ObservedNetwork { observed.networks["app"] ?? ObservedNetwork() }

    /// Carries out the plan for a step, and returns whether each task could be reached after each of its changes.
    @discardableResult private mutating func take(_ step: LinkEncryption?) -> Bool {
        desired.networks["app"]?.publicLinks = step
        var (network, wasReachable) = (found, true)
        func check() {
            let table = network.forwarding
            for mac in [nearTask, farTask].map({ MACAddress(derivedFrom: $0) }) {
                let isClear = table.bridged.contains(mac) && table.tunnels[mac] != nil
                if !isClear, !table.publicBridged.contains(mac) || table.publicTunnels[mac] == nil {
                    wasReachable = false
                }
            }
        }
        for operation in NetworkPlanner.plan(desired, from: observed).operations {
            switch operation {
            case .openTunnel(_, let tunnel):
                network.tunnel = tunnel
                network.forwarding.clear(publicDevice: false)
            case .setPublicTunnel(_, let tunnel):
                network.publicTunnel = tunnel
                network.forwarding.clear(publicDevice: true)
            case .setMTU(let wanted): network.mtu = wanted.mtu
            case .setHostRuleset(let rules): observed.hostRuleset = rules
            case .setForwarding(_, let changes):
                for change in changes {
                    network.forwarding.apply(change)
                    check()
                }
            default: break
            }
        }
        observed.networks["app"] = network
        return wasReachable
    }

    @Test mutating func `each step changes one thing, and every task stays reachable`() {
        #expect(take(.offered) == true)
        #expect(found.publicTunnel?.port == EncryptedTunnel.port)
        #expect(found.mtu == 1450 && found.forwarding.publicTunnels.isEmpty)

        #expect(take(.preferred) == true)
        #expect(found.mtu == 1370)
        #expect(Set(found.forwarding.tunnels.values) == [near] && Set(found.forwarding.publicTunnels.values) == [far])
        #expect(found.forwarding.publicBridged == [MACAddress(derivedFrom: farTask), MACAddress(doorOf: far)])
        #expect(observed.hostRuleset?.tunnel?.peers == [near, far])

        #expect(take(.required) == true)
        #expect(observed.hostRuleset?.tunnel?.peers == [near])
    }

    @Test mutating func `a task moves between the devices with its node`() {
        take(.required)
        desired.networks["app"]?.remotes = [nearTask: far, farTask: near]
        #expect(take(.required) == true)
        #expect(found.forwarding.publicTunnels[MACAddress(derivedFrom: nearTask)] == far)
        #expect(!found.forwarding.tunnels.values.contains(far))
    }

    @Test mutating func `a node with a public address encrypts for all peers`() {
        desired.tunnel?.address = ip("203.0.113.1")
        take(.required)
        #expect(found.forwarding.tunnels.isEmpty && found.forwarding.neighbours.count == 2)
        #expect(observed.hostRuleset?.tunnel?.peers == [])
    }

    @Test mutating func `without a public peer the network is as before`() {
        let before = found
        take(.required)
        desired.networks["app"]?.remotes = [nearTask: near]
        desired.tunnel?.peers = [near]
        #expect(desired.tunnel?.hasPublicLink == false)
        take(nil)
        #expect(found.publicTunnel == nil && found.mtu == before.mtu)
    }

    @Test(arguments: [1420, 1450, 9000])
    mutating func `a private link's own MTU does not set its node apart from public ones`(link: Int) {
        observed.linkMTUs = [ip("198.18.0.1"): link]
        take(.required)
        #expect(found.mtu == 1370)
    }

    @Test(arguments: [(1500, 1370), (1400, 1280), (1300, 1250)])
    func `encryption never takes IPv6 from a network`(link: Int, mtu: Int) throws {
        var network = try #require(desired.networks["app"])
        (network.publicLinks, network.ipv6) = (.required, IPv6Mapping(ingress: network.subnet))
        #expect(network.mtu(over: link, publiclyCarried: link) == mtu)
    }
}
