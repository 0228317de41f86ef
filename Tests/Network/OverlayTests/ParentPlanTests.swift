import SwarmCore
import Testing

@testable import LoadBalancer
@testable import Overlay

private func ip(_ text: String) -> IPv4Address { IPv4Address(text) ?? IPv4Address(0) }

/// Containers on a link of the host need nothing but their own link.
@Suite struct ParentPlanTests {
    private var desired = DesiredNetworking()
    private var observed = ObservedNetworking()
    private let interface = DesiredInterface(
        networkID: "lan", address: ip("198.18.0.50"), prefixLength: 24, mac: MACAddress(derivedFrom: ip("198.18.0.50")))

    init() {
        var network = DesiredNetwork(
            id: "lan", name: "lan", subnet: IPv4Subnet(ip("198.18.0.0"), prefixLength: 24), gateway: ip("198.18.0.1"),
            mtu: 1500, vni: nil, isInternal: false, isIngress: false, nodeAddress: nil, services: [])
        network.parent = DesiredParent(link: "eth0")
        desired.networks["lan"] = network
        desired.sandboxes["c"] = DesiredSandbox(id: "c", interfaces: [interface], defaultNetwork: "lan")
        desired.publishedPorts = [
            PublishedPort(
                transport: .tcp, publishedPort: 80, targetPort: 80, mode: .host, backends: [ip("198.18.0.50")])
        ]
    }

    private func operations() -> [NetworkOperation] { NetworkPlanner.plan(desired, from: observed).operations }

    /// What the adapter has made of the plan.
    private mutating func carryOut() {
        var sandbox = ObservedSandbox()
        sandbox.interfaces[0] = ObservedInterface(interface)
        sandbox.children[0] = "lan"
        sandbox.defaultGateway = ip("198.18.0.1")
        observed.sandboxes["c"] = sandbox
        observed.hostRuleset = HostRuleset()
    }

    @Test mutating func `there is neither a namespace, nor a way out, nor a port`() {
        let operations = operations()
        #expect(operations.count == 4)
        #expect(operations.contains(.setDefaultRoute(sandboxID: "c", gateway: ip("198.18.0.1"))))
        #expect(operations.contains(.setHostRuleset(HostRuleset())))
        let parents = operations.compactMap { operation in
            if case .attach(let attachment) = operation { attachment.network.parent } else { nil }
        }
        #expect(parents == [DesiredParent(link: "eth0")])
        carryOut()
        #expect(self.operations().isEmpty)
    }

    @Test mutating func `a link with another address goes before the right one comes`() {
        carryOut()
        observed.sandboxes["c"]?.interfaces[0]?.address = ip("198.18.0.51")
        let operations = operations()
        #expect(operations.first == .detach(networkID: "lan", port: PortID(sandboxID: "c", index: 0)))
        #expect(operations.count == 3)
    }

    @Test mutating func `who came in by a port of the node is answered that way, though the LAN is nearer`() {
        desired.networks["mesh"] = DesiredNetwork(
            id: "mesh", name: "mesh", subnet: IPv4Subnet(ip("10.0.0.0"), prefixLength: 24), gateway: ip("10.0.0.1"),
            mtu: 1500, vni: nil, isInternal: false, isIngress: true, nodeAddress: ip("10.0.0.254"), services: [])
        let door = DesiredInterface(
            networkID: "mesh", address: ip("10.0.0.9"), prefixLength: 24, mac: MACAddress(derivedFrom: ip("10.0.0.9")))
        desired.sandboxes["c"] = DesiredSandbox(id: "c", interfaces: [door, interface], defaultNetwork: "mesh")
        let path = ReturnPath(address: ip("10.0.0.9"), gateway: ip("10.0.0.1"))
        #expect(operations().contains(.setReturnPath(sandboxID: "c", path)))
        // Off the LAN again.
        var found = ObservedSandbox()
        found.returnPath = path
        observed.sandboxes["c"] = found
        desired.sandboxes["c"]?.interfaces = [door]
        #expect(operations().contains(.setReturnPath(sandboxID: "c", nil)))
    }

    @Test mutating func `the link that was made for a VLAN goes with the last network on it`() {
        carryOut()
        observed.vlans = ["eth0.50"]
        desired.parents = ["eth0.50"]
        #expect(operations().isEmpty)
        desired.parents = []
        #expect(operations() == [.removeVLAN("eth0.50")])
        desired.networks["lan"]?.parent = DesiredParent(link: "eth0.50")
        #expect(operations().isEmpty)
    }

    @Test func `a VLAN's link says which VLAN of which link it is`() throws {
        let link = try VLANLink("eth0.50")
        #expect(link.carrier == "eth0" && link.number == 50)
        for (name, words) in [
            ("eth0", "this node has no link eth0"), ("eth0.1.2", "required interface name format is: name.vlan_id"),
            ("eth0.x", "unable to parse a valid vlan id from: x"),
            ("eth0.0", "vlan id must be between 1-4094, received: 0"),
            ("eth0.4095", "vlan id must be between 1-4094, received: 4095"),
        ] {
            let error = #expect(throws: SwarmError.self) { try VLANLink(name) }
            #expect(error?.message.hasPrefix(words) == true, "\(name)")
        }
    }

    @Test(arguments: [
        ("macvlan", ["parent": "eth0"], DesiredParent(link: "eth0")),
        ("macvlan", ["parent": "eth0", "macvlan_mode": "private"], DesiredParent(link: "eth0", mode: .alone)),
        ("macvlan", [:], nil), ("bridge", ["parent": "eth0"], nil),
    ] as [(String, [String: String], DesiredParent?)])
    func `a parent is what driver and options say`(driver: String, options: [String: String], parent: DesiredParent?) {
        #expect(DesiredParent(driver: driver, options: options) == parent)
    }
}
