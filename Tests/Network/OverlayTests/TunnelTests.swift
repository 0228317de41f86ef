import SwarmCore
import Testing

@testable import LoadBalancer
@testable import Overlay

private func ip(_ text: String) -> IPv4Address { IPv4Address(text) ?? IPv4Address(0) }

@Suite struct ForwardingTableTests {
    private let a = ip("10.0.1.2")
    private let b = ip("10.0.1.3")
    private let near = ip("198.18.0.1")
    private let far = ip("198.18.0.2")

    @Test func `only entries that differ change, the way first and the answer for it last`() {
        let old = ForwardingTable(remotes: [a: near])
        let new = ForwardingTable(remotes: [a: near, b: far])
        let mac = MACAddress(derivedFrom: b)
        #expect(new.additions(to: old) == [.setTunnel(mac, far), .setBridged(mac), .setNeighbour(b, mac)])
        #expect(new.removals(from: old) == [])
        #expect(old.removals(from: new) == [.removeNeighbour(b), .removeBridged(mac), .removeTunnel(mac)])
        #expect(new.additions(to: new).isEmpty)
    }

    @Test func `a task that moves changes one entry, and the changes lead to the new table`() {
        let old = ForwardingTable(remotes: [a: near, b: near], doors: [near])
        let new = ForwardingTable(remotes: [a: far], doors: [far])
        var table = old
        #expect(new.additions(to: old).first == .setTunnel(MACAddress(derivedFrom: a), far))
        for change in new.additions(to: old) + new.removals(from: old) { table.apply(change) }
        #expect(table == new)
    }

    @Test func `tasks, doors and bridges never share an address`() {
        let addresses = [MACAddress(derivedFrom: a), MACAddress(doorOf: a), MACAddress(bridgeOf: a)]
        #expect(Set(addresses).count == 3)
        for mac in addresses { #expect(mac.bytes[0] & 0b11 == 0b10, "locally administered, and no group") }
        #expect(MACAddress(doorOf: a).description == "02:43:0a:00:01:02")
        #expect(MACAddress("02:43:0a:00:01:02") == MACAddress(doorOf: a))
    }
}

@Suite struct TunnelPlanTests {
    private var desired = DesiredNetworking()
    private var observed = ObservedNetworking()

    init() {
        var network = DesiredNetwork(
            id: "app", name: "app", subnet: IPv4Subnet(ip("10.0.1.0"), prefixLength: 24), gateway: ip("10.0.1.1"),
            mtu: 65_485, vni: 4097, isInternal: false, isIngress: false, nodeAddress: nil, services: [])
        network.remotes = [ip("10.0.1.9"): ip("198.18.0.2")]
        desired.networks["app"] = network
        desired.tunnel = DesiredTunnel(address: ip("198.18.0.1"), peers: [ip("198.18.0.2")])
        observed.linkMTUs = [ip("198.18.0.1"): 9000]
    }

    private func operations() -> [NetworkOperation] { NetworkPlanner.plan(desired, from: observed).operations }

    @Test func `the tunnel takes its share of what the underlay carries`() {
        for case .createNetwork(let network, _) in operations() { #expect(network.mtu == 8950) }
        for case .openTunnel(let network, _) in operations() { #expect(network.mtu == 8950) }
        #expect(operations().count >= 3)
    }

    @Test mutating func `an encrypted network has a smaller MTU, and never keeps a device on the host's port`() {
        desired.networks["app"]?.isEncrypted = true
        observed.networks["app"] = ObservedNetwork()
        observed.networks["app"]?.tunnel = ObservedTunnel(vni: 4097, port: 4789, address: nil, isBridged: true)
        let opened = operations().compactMap { operation -> [Int]? in
            if case .openTunnel(let network, let tunnel) = operation { [network.mtu, Int(tunnel.port)] } else { nil }
        }
        #expect(opened == [[8870, Int(EncryptedTunnel.port)]])
        #expect(operations().contains(.closeTunnel(networkID: "app")))
    }

    @Test mutating func `what the loopback link takes is not what the underlay carries`() {
        observed.linkMTUs = [ip("198.18.0.1"): 65_536]
        for case .createNetwork(let network, _) in operations() { #expect(network.mtu == 1450) }
        #expect(operations().count >= 3)
    }

    @Test(arguments: [(1460, 1410), (9001, 1450)])
    mutating func `behind NAT the tunnel has no source address and fits the default route`(link: Int, mtu: Int) {
        observed.linkMTUs = [ip("172.16.0.4"): link]
        observed.host.defaultMTU = link
        #expect(NetworkPlanner.plan(desired, from: observed).refusals.isEmpty)
        let tunnels = operations().compactMap { operation in
            if case .openTunnel(let network, let tunnel) = operation { (network.mtu, tunnel.address) } else { nil }
        }
        #expect(tunnels.map(\.0) == [mtu])
        #expect(tunnels.map(\.1) == [nil])
    }

    @Test mutating func `ways come before balancers and go after them`() throws {
        var before = ObservedNetwork()
        before.tunnel = ObservedTunnel(vni: 4097, port: 4789, address: ip("198.18.0.1"), isBridged: true)
        before.forwarding = ForwardingTable(remotes: [ip("10.0.1.8"): ip("198.18.0.2")])
        observed.networks["app"] = before
        desired.networks["app"]?.services = [
            VirtualService(id: "s", virtualIP: ip("10.0.1.5"), backends: [ip("10.0.1.9")])
        ]
        let kinds = operations().compactMap { operation in
            switch operation {
            case .setForwarding(_, let changes): changes.first == .removeNeighbour(ip("10.0.1.8")) ? "forget" : "learn"
            case .setBalancer: "balance"
            default: nil
            }
        }
        #expect(kinds == ["learn", "balance", "forget"])
    }

    @Test mutating func `what came to this node loses its way at once and what runs here is sought nowhere else`() {
        var before = ObservedNetwork()
        before.tunnel = ObservedTunnel(vni: 4097, port: 4789, address: ip("198.18.0.1"), isBridged: true)
        before.forwarding = ForwardingTable(remotes: [ip("10.0.1.9"): ip("198.18.0.2")])
        observed.networks["app"] = before
        desired.sandboxes["c"] = DesiredSandbox(
            id: "c",
            interfaces: [
                DesiredInterface(
                    networkID: "app", address: ip("10.0.1.9"), prefixLength: 24,
                    mac: MACAddress(derivedFrom: ip("10.0.1.9")))
            ], defaultNetwork: "app")
        let changes = operations().compactMap { operation in
            if case .setForwarding(_, let changes) = operation { changes } else { nil }
        }
        #expect(changes.map(\.count) == [3])
        let removal = operations().firstIndex { if case .setForwarding = $0 { true } else { false } }
        let attachment = operations().firstIndex { if case .attach = $0 { true } else { false } }
        #expect((removal ?? .max) < (attachment ?? 0))
    }

    @Test mutating func `another identifier, port or address makes the device and all its entries anew`() {
        var before = ObservedNetwork()
        before.tunnel = ObservedTunnel(vni: 4097, port: 8472, address: ip("198.18.0.1"), isBridged: true)
        before.forwarding = ForwardingTable(remotes: [ip("10.0.1.9"): ip("198.18.0.2")])
        observed.networks["app"] = before
        #expect(operations().contains(.closeTunnel(networkID: "app")))
        let entries = operations().compactMap { operation in
            if case .setForwarding(_, let changes) = operation { changes.count } else { nil }
        }
        #expect(entries == [3])
    }
}

@Suite struct HostRulesetStepTests {
    @Test func `a new member is one element, and another tunnel port rewrites the rules that name it`() throws {
        var old = HostRuleset()
        old.tunnel = DesiredTunnel(address: ip("198.18.0.1"), peers: [ip("198.18.0.2")])
        var new = old
        new.tunnel?.peers.insert(ip("198.18.0.3"))
        #expect(new.transactions(from: old, prefix: "swm-") == ["add element inet swarmd members { 198.18.0.3 }\n"])
        #expect(new.transactions(from: new, prefix: "swm-") == [])
        new.tunnel?.port = 4790
        let text = try #require(new.transactions(from: old, prefix: "swm-").first)
        #expect(text.contains("tunnels udp dport 4790 ip saddr != @members \(LinkProbe.isNoProbe) drop"))
        #expect(text.contains("forward udp dport 4790 ip daddr @members ip saddr != @members drop"))
        #expect(text.contains("from_uplink udp dport 4790 fib saddr . iif oif missing drop"))
    }

    @Test func `the tunnel's address spares a route lookup only where the host has it`() {
        var old = HostRuleset()
        old.tunnel = DesiredTunnel(address: ip("198.18.0.1"), peers: [ip("198.18.0.2")])
        var new = old
        new.tracksTunnel = false
        for hasAddress in [false, true] {
            new.hasTunnelAddress = hasAddress
            let text = new.transactions(from: old, prefix: "swm-").joined()
            #expect(text.contains("ip daddr 198.18.0.1 ip saddr @members notrack") == hasAddress)
            #expect(text.contains("ip saddr @members fib daddr type local notrack"))
        }
    }

    @Test func `a door more is three elements`() throws {
        var old = BalancerTable(gateway: ip("10.0.0.1"))
        old.doors = [ip("198.18.0.1")]
        var new = old
        new.doors.insert(ip("198.18.0.2"))
        let steps = try #require(new.transactions(from: old))
        #expect(steps.count == 1)
        #expect(steps[0].split(separator: "\n").count == 3)
        #expect(steps[0].contains("back { 3323068418 : 02:43:c6:12:00:02 }"))
    }
}
