import LoadBalancer
import Overlay
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Dashboard

/// On 10.0.0.0/24: `web` at .5 on n1, and `db` at .6 on n2 with the virtual IP .2.
@Suite struct ServiceMapTests {
    private static let outside = IPv4Address(0xC633_6401)

    private var swarm = FakeSwarm()
    private var map = ServiceMap()

    private static func address(_ last: UInt32) -> IPv4Address { IPv4Address(0x0A00_0000 + last) }
    private static func subnet(_ last: UInt32) -> IPv4Subnet { IPv4Subnet(address(last), prefixLength: 24) }

    init() throws {
        swarm.addService("web", stack: "shop", on: ["n1"])
        swarm.addService("db", stack: "data", on: ["n2"])
        try swarm.changeService("db") { $0.endpoint.virtualIPs = [.init(networkID: "net", addr: Self.subnet(2))] }
        try swarm.changeTask("db.1") {
            $0.networksAttachments = [.init(network: AttachedNetwork(id: "net"), addresses: [Self.subnet(6)])]
        }
    }

    /// What a node with one container reports when its conntrack has all the flows.
    private func traffic(of container: String, at last: UInt32) throws -> NodeTraffic {
        let network = DesiredNetwork(
            id: "net", name: "net", subnet: Self.subnet(0), gateway: Self.address(1), mtu: 1450, vni: 1,
            isInternal: false, isIngress: false, nodeAddress: nil, services: [])
        let interface = DesiredInterface(
            networkID: "net", address: Self.address(last), prefixLength: 24,
            mac: MACAddress(derivedFrom: Self.address(last)))
        let sandbox = DesiredSandbox(id: container, interfaces: [interface], defaultNetwork: "net")
        let desired = DesiredNetworking(networks: ["net": network], sandboxes: [container: sandbox])
        var tally = try #require(FlowTally.all(of: desired).first)
        let (web, db) = (Self.address(5), Self.address(6))
        tally.add(client: web, target: Self.address(2), server: db, port: 5432, .tcp, isClosed: false)
        tally.add(client: web, target: db, server: db, port: 53, .udp, isClosed: true)
        tally.add(client: Self.outside, target: Self.address(1), server: web, port: 80, .tcp, isClosed: true)
        for port: UInt16 in 1...20 {
            tally.add(client: db, target: Self.outside, server: Self.outside, port: port, .tcp, isClosed: true)
        }
        return NodeTraffic(connections: tally.connections, refused: [])
    }

    private mutating func observe() throws {
        let answers = ["n1": try traffic(of: "cweb.1", at: 5), "n2": try traffic(of: "cdb.1", at: 6)]
        map.record(answers, in: swarm.store, at: FakeSwarm.start)
    }

    private func edges(_ list: String = "Edges", _ stacks: VisibleStacks = .all) throws -> [String] {
        try JSON(map.document(for: stacks, in: swarm.store))[list].elements.map { edge in
            let counts = ["Open", "Recent", "Packets"].compactMap { edge[$0].double }.map { String(Int($0)) }
            return ([edge["From"], edge["To"]].compactMap(\.string) + counts).joined(separator: " ")
        }
    }

    @Test mutating func `each connection counts once, by virtual IP or by address, and has at most 8 ports`() throws {
        try observe()
        #expect(try edges() == ["db outside 0 20", "outside web 0 1", "web db 1 2"])
        let ports = try JSON(map.document(for: .all, in: swarm.store))["Edges"].elements.map { $0["Ports"].ids }
        #expect(ports.first?.count == 8 && ports.last == ["53/udp", "5432/tcp"])
    }

    @Test mutating func `a limited caller sees only that its service talks to another`() throws {
        try observe()
        #expect(try edges("Edges", VisibleStacks(names: ["shop"])) == ["outside web 0 1", "web other 1 2"])
    }

    @Test mutating func `an edge stays for an hour, or until its service is removed`() throws {
        try observe()
        swarm.commit(.remove(.service, "db"))
        map.record([:], in: swarm.store, at: FakeSwarm.start + .seconds(3599))
        #expect(try edges() == ["outside web 0 0"])
        map.record([:], in: swarm.store, at: FakeSwarm.start + .seconds(3600))
        #expect(try edges() == [])
    }

    @Test mutating func `refusals are summed over nodes and filtered by stack`() throws {
        let refused = ["shop/web", "198.51.100.1", "container x"].map {
            NodeTraffic.Refused(source: $0, destination: "data/db", ports: [], packets: 2, lastSeen: FakeSwarm.start)
        }
        let answer = NodeTraffic(connections: [], refused: refused)
        map.record(["n1": answer, "n2": answer], in: swarm.store, at: FakeSwarm.start)
        #expect(try edges("Refused") == ["other db 4", "outside db 4", "web db 4"])
        #expect(try edges("Refused", VisibleStacks(names: ["shop"])) == ["web other 4"])
    }
}
