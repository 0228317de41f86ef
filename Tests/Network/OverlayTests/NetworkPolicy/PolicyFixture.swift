import LoadBalancer
import Overlay
import SwarmCore
import Testing

/// A network 10.0.0.0/16 whose containers are numbered: number 5 has the address 10.0.0.5 and the port `p5`.
struct PolicyFixture {
    static let web = PolicyIdentity.service("web", stack: "shop")
    static let db = PolicyIdentity.service("db", stack: "shop")
    static let prometheus = PolicyIdentity.service("prometheus", stack: "monitoring")

    var network = DesiredNetwork(
        id: "n", name: "back", subnet: IPv4Subnet(address(0), prefixLength: 16), gateway: address(1), mtu: 1450, vni: 1,
        isInternal: false, isIngress: false, nodeAddress: nil, services: [])
    var policy = DesiredPolicy()
    var local: [UInt32] = []
    private(set) var tables: PolicyTables?

    static func address(_ number: UInt32) -> IPv4Address { IPv4Address(10 << 24 | number) }

    /// `db` (3, local) allows `web` (2, local) on port 5432. `prometheus` (4) runs elsewhere.
    static func shop() -> PolicyFixture {
        var fixture = PolicyFixture()
        fixture.local = [2, 3]
        fixture.put(2, web)
        fixture.put(4, prometheus)
        fixture.allow(list: 1, [.init(web, ports: .init(.tcp, 5432...5432))])
        return fixture
    }

    mutating func put(_ number: UInt32, _ identity: PolicyIdentity?, list: UInt32? = nil) {
        let address = Self.address(number)
        policy.networks["n", default: ProtectedNetwork()].endpoints[id: address] = identity.map {
            PolicyEndpoint(id: address, identity: $0, list: list)
        }
    }

    /// Replaces the list of `db`.
    mutating func allow(list: UInt32, _ grants: [AllowList.Grant]) {
        put(3, Self.db, list: list)
        policy.networks["n"]?.lists = [AllowList(id: list, grants: grants)]
    }

    mutating func makeDualStack() {
        let subnet = IPv6Subnet(IPv6Address(high: 0xfd00 << 48, low: 0), prefixLength: 64)
        network.ipv6 = IPv6Mapping(ipv4: network.subnet, ipv6: subnet)
    }

    /// Plans the tables, and returns the transactions that lead to them; nil if they must be replaced or removed.
    @discardableResult mutating func apply() -> [String]? {
        let ports = local.map { number in
            let address = Self.address(number)
            let interface = DesiredInterface(
                networkID: "n", address: address, prefixLength: 16, mac: MACAddress(derivedFrom: address))
            return BridgePort(link: "p\(number)", containerID: "c\(number)", interface: interface)
        }
        let former = tables
        tables = PolicyTables(network, ports: ports, policy, after: former, random: 0)
        return former.flatMap { tables?.transactions(from: $0) }
    }

    /// Like ``apply()``, with only the commands that change elements.
    mutating func elementChanges() -> [[Substring]]? {
        apply()?.map { $0.split(separator: "\n").filter { $0.contains(" element ") } }
    }

    mutating func replacement() throws -> String {
        apply()
        return try #require(tables).replacement
    }
}
