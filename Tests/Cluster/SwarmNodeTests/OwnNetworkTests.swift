import LoadBalancer
import NameService
import Overlay
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Networks of the swarm of which each node has one of its own.
@Suite struct OwnNetworkTests {
    private static func configuration(_ subnet: String = "10.9.0.0/24") -> LocalNetwork {
        var network = LocalNetwork(
            id: "c", name: "cfg", subnet: IPv4Subnet(subnet) ?? LocalNetwork.noSubnet, gateway: LocalNetwork.noAddress,
            createdAt: .zero)
        (network.driver, network.options) = ("null", ["parent": "eth1"])
        return network
    }

    private static func network(_ driver: String, from configuration: String? = nil) -> NetworkSpec {
        var spec = NetworkSpec(name: "own", driverConfiguration: Driver(name: driver), attachable: true)
        spec.configFrom = configuration.map { ConfigReferenceNetwork(network: $0) }
        return spec
    }

    private func cluster(_ spec: NetworkSpec, _ known: [LocalNetwork]) throws -> (NodeHarness, network: ObjectID) {
        var node = NodeHarness()
        node.configurations = known
        node.start()
        guard case .created(let id, _)? = try node.request(.createNetwork(spec))?.get() else {
            throw SwarmError(.internal, "no network")
        }
        return (node, id)
    }

    private func addresses(_ node: NodeHarness) -> [String] {
        node.networking.sandboxes.values.flatMap(\.interfaces).map(\.address).sorted().map(\.description)
    }

    @Test func `tasks have addresses of their node's configuration, and keep them when it restarts`() throws {
        var (node, network) = try cluster(Self.network("macvlan", from: "cfg"), [Self.configuration()])
        let id = try node.createService(NodeHarness.spec("web", replicas: 2, networks: ["own"]))
        #expect(node.running(id).count == 2)
        #expect(addresses(node) == ["10.9.0.2", "10.9.0.3"])
        let made = node.networking.networks[network]
        #expect(made?.parent == DesiredParent(link: "eth1") && made?.gateway == IPv4Address(10 << 24 | 9 << 16 | 1))
        let record = node.names.directory.networks[network]?.services.first
        #expect(record?.virtualIP == nil && record?.endpoints.count == 2)
        // Managers know nothing of it.
        #expect(node.store.networks[network]?.subnet == nil && node.store.services[id]?.endpoint.virtualIPs == nil)
        #expect(node.tasks(id).allSatisfy { $0.networksAttachments?.first?.addresses == nil })
        #expect(node.machine.agent.assignedTasks.allSatisfy { $0.networksAttachments?.first?.addresses?.count == 1 })
        let before = (node.networking, node.names)
        node.restartAlone()
        #expect(node.networking == before.0 && node.names == before.1)
    }

    @Test func `a node without the configuration rejects tasks and says why`() throws {
        var (node, _) = try cluster(Self.network("bridge", from: "cfg"), [])
        let id = try node.createService(NodeHarness.spec("web", networks: ["own"]))
        #expect(node.running(id).isEmpty)
        #expect(node.tasks(id).contains { $0.status.err?.contains("network \"cfg\" does not exist") == true })
    }

    @Test func `a node chooses a free subnet for each network whose configuration has none, and keeps it`() throws {
        var (node, network) = try cluster(Self.network("bridge", from: "cfg"), [Self.configuration("")])
        let occupied = ["172.16.0.0/14", "172.21.3.0/24"].compactMap { IPv4Subnet($0) }
        node.send(.agent(.configured([Self.configuration("")], occupied: occupied)))
        var second = Self.network("bridge", from: "cfg")
        second.name = "second"
        try node.demand(.createNetwork(second))
        let web = try node.createService(NodeHarness.spec("web", replicas: 2, networks: ["own"]))
        let other = try node.createService(NodeHarness.spec("other", networks: ["second"]))
        #expect(node.running(web).count == 2 && node.running(other).count == 1)
        #expect(addresses(node) == ["172.20.0.2", "172.20.0.3", "172.22.0.2"])
        #expect(node.networking.networks[network]?.subnet == IPv4Subnet("172.20.0.0/16"))
        let before = node.networking
        node.restartAlone()
        #expect(node.networking == before)
    }

    @Test func `without a configuration managers give addresses, and no tunnel or virtual address`() throws {
        var (node, network) = try cluster(Self.network("bridge"), [])
        let id = try node.createService(NodeHarness.spec("web", networks: ["own"]))
        #expect(node.running(id).count == 1)
        let stored = try #require(node.store.networks[network])
        #expect(stored.subnet != nil && stored.vni == nil && node.store.services[id]?.endpoint.virtualIPs == nil)
        let made = try #require(node.networking.networks[network])
        #expect(made.subnet == stored.subnet && made.vni == nil && made.parent == nil && made.services.isEmpty)
        #expect(node.names.directory.networks[network]?.services.first?.endpoints.count == 1)
    }

    @Test func `an internal network has no part in its parent's LAN`() throws {
        var lan = Self.configuration()
        (lan.driver, lan.isInternal) = ("macvlan", true)
        #expect(lan.parent == nil)
        var spec = Self.network("macvlan", from: "cfg")
        spec.isInternal = true
        var (node, network) = try cluster(spec, [Self.configuration()])
        _ = try node.createService(NodeHarness.spec("web", networks: ["own"]))
        let made = try #require(node.networking.networks[network])
        #expect(made.parent == nil && made.isInternal)
    }

    @Test func `a container is told that the address it asked for is taken, not that there are none`() throws {
        var (node, _) = try cluster(Self.network("macvlan", from: "cfg"), [Self.configuration()])
        for container in ["a", "b"] {
            let wish = AttachmentWish(
                network: "own", containerName: container, aliases: [], address: IPv4Address("10.9.0.77"))
            try node.demand(.attachment(nodeID: "n1", .attach(containerID: container, wish)))
        }
        let refusals = (node.machine.agent.containerAttachments ?? []).compactMap(\.refusal)
        #expect(refusals == ["Address already in use"])
    }

    @Test func `standalone containers have theirs from the same configuration`() throws {
        var (node, _) = try cluster(Self.network("macvlan", from: "cfg"), [Self.configuration()])
        _ = try node.createService(NodeHarness.spec("web", networks: ["own"]))
        for (container, address) in [("a", nil), ("b", IPv4Address("10.9.0.77"))] as [(String, IPv4Address?)] {
            let wish = AttachmentWish(network: "own", containerName: container, aliases: [], address: address)
            try node.demand(.attachment(nodeID: "n1", .attach(containerID: container, wish)))
        }
        let given = node.machine.agent.containerAttachments ?? []
        let texts = Dictionary(given.map { ($0.containerID, $0.address.description) }, uniquingKeysWith: { $1 })
        #expect(texts == ["a": "10.9.0.3/24", "b": "10.9.0.77/24"])
        #expect(given.allSatisfy { $0.refusal == nil })
    }

    @Test func `a container whose node lacks the configuration is told so at once`() {
        var bench = StandaloneBench()
        bench.send(.found([], []))
        bench.send(.attachments([]))
        bench.create("a") { $0.endpoints = [StandaloneEndpoint(networkID: "", networkName: "own", isOverlay: false)] }
        #expect(bench.start("a") == nil)
        var given = ContainerAttachment(
            id: "t1", containerID: "a", networkID: "n", networkName: "own", isInternal: false,
            address: LocalNetwork.noSubnet)
        given.refusal = "configuration network \"cfg\" does not exist"
        bench.send(.attachments([given]))
        bench.send(.attachAnswered(containerID: "a", network: "own", .success("t1")))
        #expect(bench.answers.values.contains { $0.hasSuffix("configuration network \"cfg\" does not exist") })
        #expect(bench.started.isEmpty && bench.effects.contains(.detach(attachment: "t1")))
        bench.send(.attachments([]))
        #expect(bench.machine.nextDeadline == nil)
    }

    private static func local(_ name: String, _ subnet: String, id: String? = nil) throws -> LocalNetwork {
        var network = LocalNetwork(
            id: id ?? name, name: name, subnet: try #require(IPv4Subnet(subnet)), gateway: LocalNetwork.noAddress,
            createdAt: .zero)
        network.settleGateway()
        return network
    }

    @Test func `a network's name is not the beginning of another's identifier`() throws {
        var bench = StandaloneBench()
        let other = try Self.local("other", "10.9.0.0/24", id: String(repeating: "db", count: 32))
        bench.send(.found([], [other]))
        bench.send(.attachments([]))
        bench.create("a") { $0.endpoints = [StandaloneEndpoint(networkID: "", networkName: "db", isOverlay: false)] }
        // The managers are asked for it.
        #expect(bench.start("a") == nil)
        #expect(bench.machine.localNetwork("db") == nil)
        #expect(bench.machine.localNetwork(String(other.id.prefix(12))) == other)
    }

    @Test(arguments: [
        ("given", "10.9.0.0", "Address already in use"), ("given", "10.9.0.255", "Address already in use"),
        ("given", "10.10.0.9", "no configured subnet contains IP address 10.10.0.9"),
        ("chosen", "10.10.0.9", "only when connecting to networks with user configured subnets"),
    ])
    func `an address that no container can have is refused`(network: String, address: String, words: String) throws {
        var bench = StandaloneBench()
        var chosen = try Self.local("chosen", "10.10.0.0/24")
        chosen.hasChosenSubnet = true
        bench.send(.found([], [try Self.local("given", "10.9.0.0/24"), chosen]))
        var endpoint = StandaloneEndpoint(networkID: "", networkName: network, isOverlay: false)
        endpoint.wantedAddress = IPv4Address(address)
        bench.create("a") { $0.endpoints = [endpoint] }
        #expect(bench.start("a")?.hasSuffix(words) == true)
        // What is refused to a container that runs is no failed start.
        bench.create("b")
        #expect(bench.start("b") == "")
        bench.send(.connect(containerID: "b", endpoint, ticket: 7))
        #expect(bench.answers[7]?.hasSuffix(words) == true && bench.answers[7]?.hasPrefix("failed") == false)
    }

    @Test func `ports are open where their network has them, unless a user says where`() throws {
        var bench = StandaloneBench()
        var network = try Self.local("own", "10.9.0.0/24")
        network.options = ["com.docker.network.bridge.host_binding_ipv4": "127.0.0.1"]
        bench.send(.found([], [network]))
        bench.create("a") {
            $0.endpoints = [StandaloneEndpoint(networkID: "", networkName: "own", isOverlay: false)]
            $0.ports = [
                PortBinding(transport: "tcp", containerPort: 80, hostPort: 8080),
                PortBinding(transport: "tcp", containerPort: 81, hostAddress: "198.18.0.11", hostPort: 8081),
            ]
        }
        #expect(bench.start("a") == "")
        let open = bench.machine.networking.ports.map { $0.hostAddress?.description ?? "everywhere" }
        #expect(open == ["127.0.0.1", "198.18.0.11"])
    }

    @Test func `whoever connects a container is answered, whatever becomes of it meanwhile`() {
        var bench = StandaloneBench()
        bench.send(.found([], []))
        bench.send(.attachments([]))
        let app = StandaloneEndpoint(networkID: "", networkName: "app", isOverlay: false)
        for id in ["left", "late", "ended", "gone"] {
            bench.create(id, StandaloneBench.bridge)
            #expect(bench.start(id) == "")
        }
        func answer(_ id: String, _ ticket: UInt64, _ event: StandaloneEvent?) -> String? {
            bench.send(.connect(containerID: id, app, ticket: ticket))
            #expect(bench.answers[ticket] == nil)
            if let event { bench.send(event) }
            return bench.answers[ticket]
        }
        let leaving = StandaloneEvent.disconnect(containerID: "left", network: "app", force: false, ticket: 2)
        let left = answer("left", 1, leaving)
        #expect(left?.hasSuffix("disconnected from network app during the request") == true)
        let gone = answer("gone", 3, .removed(containerID: "gone"))
        #expect(gone == "No such container: gone")
        let ended = answer("ended", 4, .exited(containerID: "ended", code: 0, at: Timestamp(nanoseconds: 5)))
        #expect(ended == "")
        #expect(bench.machine.members["ended"]?.wishes.endpoints.map(\.networkName) == ["bridge", "app"])
        // Managers that never answer: the container does not turn up on the network later.
        _ = answer("late", 5, nil)
        while bench.answers[5] == nil, bench.wait() != nil {}
        #expect(bench.answers[5]?.hasPrefix("attaching to network failed") == true)
        #expect(bench.machine.members["late"]?.wishes.endpoints.map(\.networkName) == ["bridge"])
    }

    @Test func `nobody joins a configuration, and a network made from it is as it says`() throws {
        var bench = StandaloneBench()
        let source = Self.configuration()
        var made = LocalNetwork(
            id: "n", name: "lan", subnet: LocalNetwork.noSubnet, gateway: LocalNetwork.noAddress, createdAt: .zero)
        made.driver = "macvlan"
        made.configure(from: source)
        made.settleGateway()
        var other = Self.configuration("172.18.0.0/16")
        other.name = "later"
        bench.send(.found([], [source, made, other]))
        for (id, network) in [("a", "cfg"), ("b", "lan")] {
            bench.create(id) {
                $0.endpoints = [StandaloneEndpoint(networkID: "", networkName: network, isOverlay: false)]
            }
        }
        #expect(bench.start("a")?.hasSuffix(": cannot create endpoint on configuration-only network") == true)
        #expect(bench.start("b") == "")
        let network = try #require(bench.machine.networking.networks["n"])
        #expect(network.parent == DesiredParent(link: "eth1") && network.subnet == source.subnet)
        #expect(made.configuration == "cfg")
        // Its parent stays also without containers.
        bench.send(.removed(containerID: "b"))
        #expect(bench.machine.networking.networks.isEmpty && bench.machine.networking.parents == ["eth1"])
        // New networks keep off what configurations promise to others.
        #expect(bench.machine.freeSubnet(avoiding: [])?.description == "172.19.0.0/16")
    }
}
