import SwarmCore
import Testing

@testable import LoadBalancer
@testable import Overlay

private func ip(_ text: String) -> IPv4Address { IPv4Address(text) ?? IPv4Address(0) }
private func subnet(_ text: String) -> IPv4Subnet { IPv4Subnet(text) ?? IPv4Subnet(IPv4Address(0), prefixLength: 32) }

private func port(_ number: UInt16, _ backends: [String], on address: String = "") -> PublishedPort {
    var port = PublishedPort(
        transport: .tcp, publishedPort: number, targetPort: number, mode: .host, backends: backends.map(ip))
    port.hostAddress = IPv4Address(address)
    return port
}

@Suite struct HostPlanTests {
    private var desired = DesiredNetworking()
    private var observed = ObservedNetworking()

    init() {
        desired.networks["net"] = DesiredNetwork(
            id: "net", name: "net", subnet: subnet("172.17.0.0/16"), gateway: ip("172.17.0.1"), mtu: 1500, vni: nil,
            isInternal: false, isIngress: false, nodeAddress: nil, services: [])
    }

    private var operations: [NetworkOperation] { NetworkPlanner.plan(desired, from: observed).operations }
    private var route: NetworkOperation { .addHostRoute(networkID: "net", subnet("172.17.0.0/16")) }
    private var ruleset: HostRuleset? {
        operations.compactMap { if case .setHostRuleset(let ruleset) = $0 { ruleset } else { nil } }.first
    }

    @Test(arguments: [
        ("10.0.0.0/24", true, true), ("172.16.0.0/12", false, true), ("172.16.0.0/12", true, false),
        ("172.17.0.0/16", true, false), ("172.17.0.0/16", false, false), ("172.17.8.0/24", false, false),
    ])
    mutating func `a bridge is routed on the host unless that takes another route's addresses`(
        other: String, isOnLink: Bool, isRouted: Bool
    ) {
        observed.host.routes = [.init(destination: subnet(other), isOnLink: isOnLink)]
        desired.bridgeGateway = subnet("172.17.0.1/16")
        #expect(operations.contains(route) == isRouted)
        #expect(operations.contains(.setHostGateway(ip("172.17.0.1"), isPresent: true)) == isRouted)
        #expect(ruleset?.routedSubnets.isEmpty == !isRouted)
    }

    @Test(arguments: [(1400, false, 1400), (9000, false, 1500), (1400, true, 1500)])
    mutating func `a bridge follows a small link unless its MTU was set`(link: Int, isFixed: Bool, expected: Int) {
        observed.host.defaultMTU = link
        desired.networks["net"]?.hasFixedMTU = isFixed
        let mtus = operations.compactMap { if case .createNetwork(let network, _) = $0 { network.mtu } else { nil } }
        #expect(mtus == [expected])
    }

    @Test(arguments: [("", false), ("127.0.0.1", false), ("192.0.2.5", true)])
    mutating func `a port of the daemon is neither reserved nor forwarded`(address: String, isPublished: Bool) {
        let wanted = port(9000, ["172.17.0.2"], on: address)
        desired.publishedPorts = [wanted]
        desired.daemonPorts.add(.init(transport: .tcp, port: 9000, address: ip("127.0.0.1")), for: "the dashboard")
        #expect(operations.contains(.reservePort(wanted.key)) == isPublished)
        #expect(ruleset?.ports.isEmpty == !isPublished)
        #expect(NetworkPlanner.plan(desired, from: observed).refusals.isEmpty == isPublished)
    }

    @Test mutating func `an overlay loses its host route only after it translates its own addresses`() {
        desired.networks["net"]?.vni = 4097
        observed.networks["net"] = ObservedNetwork()
        observed.networks["net"]?.uplink = ObservedUplink(
            name: "swm-u3", uplink: Uplink(number: 3), mac: nil, isWorking: true, routes: [subnet("172.17.0.0/16")])
        let steps = operations.compactMap { operation in
            switch operation {
            case .setGateway(_, let table): table.translatesEgress ? "translate" : "ports"
            case .setHostRuleset: "host"
            case .removeHostRoute: "unroute"
            case .openUplink, .closeUplink, .addHostRoute: "unexpected"
            default: nil
            }
        }
        #expect(steps == ["translate", "host", "unroute"])
    }

    @Test mutating func `a link to the host that is no uplink is replaced`() {
        observed.networks["net"] = ObservedNetwork()
        observed.networks["net"]?.uplink = ObservedUplink(name: "swm-3", uplink: nil, mac: nil, isWorking: false)
        let steps = operations.compactMap { operation in
            switch operation {
            case .closeUplink: "close"
            case .openUplink: "open"
            default: nil
            }
        }
        #expect(steps == ["close", "open"])
    }

    @Test mutating func `an uplink avoids link-local addresses that the host uses`() {
        observed.host.routes = ["169.254.0.0/16", "169.254.64.0/30"].map {
            .init(destination: subnet($0), isOnLink: true)
        }
        #expect(ruleset?.uplinks == [ip("169.254.64.5")])
    }

    @Test mutating func `links forward only after the rule that restricts them, and a router is left alone`() {
        observed.host.links = [.init(name: "eth0"), .init(name: "a\"b")]
        #expect(operations.last == .setLinkForwarding(["eth0"], isOn: true))
        #expect(ruleset?.restrictedLinks.map(\.name) == ["eth0"])
        observed.host.isRouter = true
        #expect(!operations.contains(.setLinkForwarding(["eth0"], isOn: true)))
        #expect(ruleset?.restrictedLinks == [])
    }

    @Test mutating func `one port on two addresses gets two numbers on the uplink, and excludes all addresses`() throws
    {
        desired.publishedPorts = [
            port(80, ["172.17.0.2"], on: "127.0.0.1"), port(80, ["172.17.0.3"], on: "192.0.2.5"),
            port(80, ["172.17.0.4"]), port(81, ["172.17.0.4"]),
        ]
        let ports = try #require(ruleset).ports
        #expect(ports.keys.sorted().map(\.description) == ["127.0.0.1:80/tcp", "192.0.2.5:80/tcp", "81/tcp"])
        #expect(Set(ports.values).count == 3)
        let refusals = NetworkPlanner.plan(desired, from: observed).refusals
        #expect(Array(refusals.keys) == [.port(.init(transport: .tcp, port: 80))])
    }

    @Test func `renumbered ports never collide`() {
        let all = (1...60_000).map { port($0, []) } + (1...50).map { port($0, [], on: "127.0.0.1") }
        #expect(Set(HostPlanner.renumbered(all).map(\.publishedPort)).count == all.count)
    }

    @Test func `no rule has numgen in a concatenation, which nftables 1.0.2 refuses`() {
        var balancer = BalancerTable(gateway: ip("10.0.1.1"))
        let backends = ["10.0.1.2", "10.0.1.3"]
        balancer.setServices([VirtualService(id: "s", virtualIP: ip("10.0.1.5"), backends: backends.map(ip))])
        let gateway = GatewayTable(uplink: Uplink(number: 0), translatesEgress: true, forwarded: [port(80, backends)])
        for text in [balancer.replacement(), gateway.replacement()].map(\.creation) {
            #expect(text.contains("numgen inc mod 2"))
            #expect(!text.contains(". numgen"))
        }
    }
}

@Suite struct GatewayTableTests {
    private func table(_ ports: [PublishedPort]) -> GatewayTable {
        GatewayTable(uplink: Uplink(number: 0), translatesEgress: true, forwarded: ports)
    }

    @Test func `a new task of a service with 10,000 ports rewrites eight chains`() throws {
        let old = table((10_000..<20_000).map { port($0, ["10.0.0.2"]) })
        let new = table((10_000..<20_000).map { port($0, ["10.0.0.2", "10.0.0.3"]) })
        let steps = new.transactions(from: old)
        #expect(steps.count == 1)
        #expect(try #require(steps.first).split(separator: "\n").count == 4 * GatewayTable.poolsPerService)
        #expect(new.transactions(from: new) == [])
    }

    @Test func `a packet that misses the tasks during a change is dropped, not refused`() {
        let steps = table([port(80, ["10.0.0.2", "10.0.0.3"])]).transactions(from: table([port(80, ["10.0.0.2"])]))
        #expect(steps.first?.hasSuffix(": 80\nadd rule inet swarm_gateway tcp_80 meta nfproto ipv4 drop\n") == true)
    }

    @Test func `a closed port loses its chain only after the last reference to it`() {
        let steps = table([port(80, [])]).transactions(from: table([port(80, ["10.0.0.2"])]))
        #expect(
            steps == [
                "flush chain inet swarm_gateway tcp_80\ndelete element inet swarm_gateway ports { tcp . 80 }\n",
                "delete chain inet swarm_gateway tcp_80\n",
            ])
    }
}

@Suite struct ForwardChainTests {
    private static let ours = ["-i", "-o"].map { "-A FORWARD \($0) swm-+ -m comment --comment swarmd -j ACCEPT" }

    private func change(_ policy: String, _ rules: [String]) -> ForwardChain.Change? {
        ForwardChain(iptablesListing: (["-P FORWARD \(policy)"] + rules).joined(separator: "\n")).change
    }

    @Test func `a chain that drops by default gets the rules, behind DOCKER-USER`() {
        #expect(change("DROP", []) == .init(delete: [], after: nil))
        #expect(change("ACCEPT", ["-A FORWARD -j REJECT --reject-with icmp-host-prohibited"]) != nil)
        #expect(change("ACCEPT", [#"-A FORWARD -m comment --comment "999 drop all" -j DROP"#]) != nil)
        #expect(change("DROP", ["-A FORWARD -j DOCKER-USER", "-A FORWARD -j DOCKER"]) == .init(delete: [], after: 1))
    }

    @Test func `a block list and a chain that has the rules are left alone`() {
        #expect(change("ACCEPT", ["-A FORWARD -s 192.0.2.9/32 -j DROP"]) == nil)
        #expect(change("DROP", Self.ours) == nil)
    }

    @Test func `rules that are incomplete or never reached are replaced`() {
        #expect(change("DROP", [Self.ours[0]]) == .init(delete: [1], after: nil))
        #expect(change("ACCEPT", ["-A FORWARD -j DROP"] + Self.ours) == .init(delete: [2, 3], after: nil))
    }
}
