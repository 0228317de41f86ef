import Reports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

struct PathNeedsTests {
    private var swarm = SampleSwarm()

    private var probes: [ObjectID: Set<NodePath>] {
        PathNeeds(of: swarm.store.tasks(ofService: "s"), in: swarm.store).probes
    }

    private mutating func unpublish() {
        for id in ["t1", "t2", "t3"] { swarm.changeTask(id) { $0.networksAttachments?.removeLast() } }
    }

    private mutating func encrypt(_ id: ObjectID) throws {
        var network: Network = try #require(swarm.store.networks[id])
        network.spec.driverConfiguration = Driver(name: "overlay", options: ["encrypted": ""])
        swarm.apply([.update(.network(network))])
    }

    private func messages(_ paths: [(ObjectID, ObjectID)], wireGuardPort: UInt16? = nil) throws -> [String] {
        var tunnel = ProbeAddresses.Tunnel(
            address: SampleSwarm.dataPath(2), port: 4790, vni: 1, bridge: MACAddress(0x0244, IPv4Address(2)))
        tunnel.wireGuardPort = wireGuardPort
        let explainer = Explainer(swarm.store, at: Timestamp(nanoseconds: 2))
        explainer.note(paths.map { BlockedPath(NodePath(from: $0.0, to: $0.1), to: tunnel) })
        return try explainer.explain("web").findings.filter { $0.reason == "path-blocked" }.map(\.message)
    }

    @Test func `each path is probed once, through ingress`() {
        #expect(probes.mapValues(\.count) == ["ingress": 6])
    }

    @Test func `a finding names the port and the directions`() throws {
        let found: [String] = try messages([("n2", "n1"), ("n1", "n2"), ("n3", "n1")])
        #expect(found == ["overlay traffic (4790/udp) is blocked between node1 and node2, from node3 to node1"])
    }

    @Test mutating func `only a published port needs the nodes without a task`() throws {
        swarm.changeTask("t3") { $0.desiredState = .shutdown }
        #expect(try messages([("n1", "n3")]).count == 1)
        unpublish()
        #expect(probes == ["ingress": [NodePath(from: "n1", to: "n2"), NodePath(from: "n2", to: "n1")]])
        #expect(try messages([("n1", "n3")]).isEmpty)
        swarm.changeTask("t2") { $0.nodeID = "n1" }
        #expect(probes.isEmpty)
    }

    @Test mutating func `a node that is not ready is not probed`() throws {
        var node: Node = try #require(swarm.store.nodes["n3"])
        node.status.state = "down"
        swarm.apply([.update(.node(node))])
        #expect(probes.mapValues(\.count) == ["ingress": 2])
    }

    @Test mutating func `an encrypted network needs its own ports, and not that of VXLAN`() throws {
        try encrypt("app")
        #expect(probes.mapValues(\.count) == ["ingress": 6, "app": 6])
        unpublish()
        #expect(try messages([("n1", "n2")]).isEmpty)
        let found: [String] = try messages([("n1", "n2")], wireGuardPort: 7947)
        #expect(found == ["encrypted overlay traffic (7947-7948/udp) is blocked from node1 to node2"])
    }

    @Test mutating func `a large swarm is sampled`() {
        let nodes: [Node] = (4...200).map { Node(id: "n\($0)", status: NodeStatus(state: "ready")) }
        swarm.apply(nodes.map { StoreAction.create(.node($0)) })
        #expect(probes.mapValues(\.count) == ["ingress": 2 * PathNeeds.maximumPairs])
    }

    @Test func `public links in clear text are a problem that names the public nodes`() {
        var addresses: [ObjectID: IPv4Address] = ["n1": SampleSwarm.dataPath(1), "n2": SampleSwarm.app(2)]
        let finding = OverlayExposure.finding(in: swarm.store, dataPaths: addresses)
        #expect(finding?.nodes == ["node1"] && finding?.status == .problem)
        addresses["n1"] = SampleSwarm.app(1)
        #expect(OverlayExposure.finding(in: swarm.store, dataPaths: addresses) == nil)
    }
}
