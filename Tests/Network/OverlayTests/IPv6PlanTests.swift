import SwarmCore
import Testing

@testable import LoadBalancer
@testable import Overlay

private func ip(_ text: String) -> IPv4Address { IPv4Address(text) ?? IPv4Address(0) }
private func ip6(_ text: String) -> IPv6Address { IPv6Address(text) ?? IPv6Address(high: 0, low: 0) }
private func subnet6(_ text: String) -> IPv6Subnet { IPv6Subnet(text) ?? IPv6Subnet(ip6(""), prefixLength: 0) }

@Suite struct IPv6PlanTests {
    private var desired: DesiredNetworking = DesiredNetworking()
    private var observed: ObservedNetworking = ObservedNetworking()
    private let key: PublishedPort.Key = PublishedPort.Key(transport: .tcp, port: 8080)

    /// The task `dual` is on `ingress` and `app`, and the task `plain` on `ingress` alone. Their IPv4 side is complete.
    init() {
        for (number, id) in ["ingress", "app"].enumerated() {
            let subnet: IPv4Subnet = IPv4Subnet(ip("10.0.\(number).0"), prefixLength: 24)
            desired.networks[id] = DesiredNetwork(
                id: id, name: id, subnet: subnet, gateway: subnet.network.advanced(by: 1), mtu: 1450, vni: 4097,
                isInternal: false, isIngress: number == 0, nodeAddress: ip("10.0.0.254"), services: [])
            desired.networks[id]?.ipv6 =
                number == 0 ? IPv6Mapping(ingress: subnet) : IPv6Mapping(ipv4: subnet, ipv6: subnet6("fd00:1::/64"))
            observed.networks[id] = ObservedNetwork()
            observed.networks[id]?.mtu = 1450
            observed.networks[id]?.uplink = ObservedUplink(
                name: "swm-u\(number)", uplink: Uplink(number: number), mac: nil, isWorking: true)
        }
        for (id, addresses) in [("dual", ["10.0.0.16", "10.0.1.17"]), ("plain", ["10.0.0.18"])] {
            let interfaces: [DesiredInterface] = zip(["ingress", "app"], addresses.map(ip)).map {
                DesiredInterface(networkID: $0, address: $1, prefixLength: 24, mac: MACAddress(derivedFrom: $1))
            }
            desired.sandboxes[id] = DesiredSandbox(id: id, interfaces: interfaces, defaultNetwork: "ingress")
            observed.sandboxes[id] = ObservedSandbox()
            for (index, interface) in interfaces.enumerated() {
                observed.sandboxes[id]?.interfaces[index] = ObservedInterface(interface)
            }
        }
        desired.publishedPorts = [
            PublishedPort(
                transport: .tcp, publishedPort: 8080, targetPort: 80, mode: .ingress, backends: [ip("10.0.0.16")])
        ]
        observed.reservedPorts = [key]
        observed.hostRuleset = HostRuleset()
        observed.hostRuleset?.ports[key] = .init(address: Uplink(number: 0).networkAddress, port: 8080)
        (observed.ipv6.host.isSupported, observed.ipv6.host.isEnabled) = (true, true)
        observed.ipv6.host.hasLinkForwarding = true
        observed.ipv6.host.links = [.init(name: "eth0")]
    }

    /// Plans both stages and records their steps as done. Returns the steps for the host.
    @discardableResult private mutating func settle(canTranslate: Bool = true) -> [IPv6Operation] {
        for operation in IPv6LinkPlanner(desired, from: observed).operations {
            switch operation {
            case .setNetwork(let id, let network): observed.ipv6.networks[id] = network
            case .setUplink(let id, _, let uplink): observed.ipv6.uplinks[id] = uplink
            case .setSandbox(let id, let sandbox): observed.ipv6.sandboxes[id] = sandbox
            case .installTranslator(let id, _): if canTranslate { observed.ipv6.translators.insert(id) }
            default: Issue.record("\(operation) belongs to the host")
            }
        }
        let operations: [IPv6Operation] = IPv6HostPlanner(desired, from: observed).operations
        for case .setRuleset(let ruleset) in operations { observed.ipv6.ruleset = ruleset }
        for case .setRelays(let relays) in operations { observed.ipv6.relays = relays }
        return operations
    }

    private mutating func removeIPv6() { for id in ["ingress", "app"] { desired.networks[id]?.ipv6 = nil } }

    @Test mutating func `IPv6 addresses and neighbours mirror the IPv4 ones`() {
        observed.networks["app"]?.virtualIPs = [ip("10.0.1.2")]
        observed.networks["app"]?.forwarding = ForwardingTable(remotes: [ip("10.0.1.32"): ip("192.0.2.2")])
        settle()
        #expect(observed.ipv6.networks["app"]?.addresses == [subnet6("fd00:1::1/64"), subnet6("fd00:1::2/128")])
        #expect(
            observed.ipv6.networks["app"]?.neighbours == [ip6("fd00:1::20"): MACAddress(derivedFrom: ip("10.0.1.32"))])
        let dual: IPv6Sandbox? = observed.ipv6.sandboxes["dual"]
        #expect(dual?.addresses == [0: subnet6("fd73:776d:6400:1::10/64"), 1: subnet6("fd00:1::11/64")])
        #expect(dual?.route == .init(gateway: ip6("fd73:776d:6400:1::1"), index: 0))
        #expect(observed.ipv6.sandboxes["plain"] == nil)
        #expect(IPv6LinkPlanner(desired, from: observed).operations.isEmpty)
    }

    @Test mutating func `a port leads to IPv6 tasks directly, and to other tasks through the translator`() {
        settle()
        #expect(observed.ipv6.ruleset?.ports[key]?.address == ip6("fd73:776d:6400:271e::169.254.64.1"))
        desired.publishedPorts[0].isDualStack = true
        settle()
        #expect(observed.ipv6.ruleset?.ports[key]?.address == Uplink(number: 0).networkAddress6)
        desired.publishedPorts[0].isIPv4Only = true
        settle()
        #expect(observed.ipv6.ruleset?.ports.isEmpty == true && observed.ipv6.ruleset?.closedPorts == [key])
    }

    @Test mutating func `a port is relayed if its translator cannot be installed`() {
        settle(canTranslate: false)
        #expect(observed.ipv6.relays == observed.hostRuleset?.ports && observed.ipv6.ruleset?.ports.isEmpty == true)
    }

    @Test mutating func `links forward only after the rule that restricts them, and a router is left alone`() {
        #expect(settle().last == .setLinkForwarding(["eth0"], isOn: true))
        #expect(observed.ipv6.ruleset?.restriction == .links(["eth0"]))
        observed.ipv6.host.forwarding = .theirs
        #expect(settle().count == 1 && observed.ipv6.ruleset?.restriction == .links([]))
    }

    @Test mutating func `an old kernel forwards for the whole host only while it has a dual-stack network`() {
        observed.ipv6.host.hasLinkForwarding = false
        #expect(settle().last == .setHostForwarding(isOn: true))
        #expect(observed.ipv6.ruleset?.restriction == .allLinks && observed.ipv6.relays.isEmpty)
        observed.ipv6.host.forwarding = .ours
        removeIPv6()
        #expect(settle().first == .setHostForwarding(isOn: false))
        #expect(observed.ipv6.ruleset?.isEmpty == true && observed.ipv6.relays.keys.contains(key))
    }

    @Test mutating func `a kernel without IPv6 refuses dual-stack networks, but not ingress`() {
        observed.ipv6.host = IPv6Host()
        let planner: IPv6LinkPlanner = IPv6LinkPlanner(desired, from: observed)
        #expect(Array(planner.refusals.keys) == ["app"] && planner.refusals["app"]?.contains("has no IPv6") == true)
        #expect(planner.operations.isEmpty && settle().isEmpty)
    }

    @Test mutating func `a network whose MTU is too small for IPv6 is refused`() {
        observed.networks["app"]?.mtu = 1230
        #expect(IPv6LinkPlanner(desired, from: observed).refusals["app"]?.contains("MTU is 1230") == true)
    }

    @Test mutating func `a container that has disabled IPv6 is left alone`() {
        observed.ipv6.sandboxes["dual"] = IPv6Sandbox()
        observed.ipv6.sandboxes["dual"]?.hasDisabledIPv6 = true
        settle()
        #expect(observed.ipv6.sandboxes["dual"]?.addresses.isEmpty == true)
    }

    @Test(arguments: [("fd00:2::1/64", true), ("fd00:1::1/48", false)])
    mutating func `a bridge is routed on the host only if both of its subnets are free`(lan: String, isRouted: Bool) {
        desired.networks["app"]?.vni = nil
        observed.ipv6.host.attachedSubnets = [subnet6(lan)]
        let route: NetworkOperation = .addHostRoute(networkID: "app", IPv4Subnet(ip("10.0.1.0"), prefixLength: 24))
        #expect(NetworkPlanner.plan(desired, from: observed).operations.contains(route) == isRouted)
    }

    @Test func `the translator's prefix leaves checksums unchanged`() {
        let bytes: [UInt8] = IPv6Translator.prefix.address.bytes
        let sum: Int = stride(from: 0, to: 16, by: 2).reduce(0) { $0 + Int(bytes[$1]) << 8 + Int(bytes[$1 + 1]) }
        #expect(sum % 0xffff == 0)
    }
}
