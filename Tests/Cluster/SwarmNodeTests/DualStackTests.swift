import Overlay
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct DualStackTests {
    private var node: NodeHarness = NodeHarness()

    init() { node.start() }

    private static func spec(_ name: String, _ configs: [IPAMConfig] = []) -> NetworkSpec {
        NetworkSpec(name: name, ipv6Enabled: true, attachable: true, ipamOptions: IPAM(configs: configs))
    }

    private mutating func create(_ name: String, _ subnets: String...) throws -> Network {
        try node.demand(.createNetwork(Self.spec(name, subnets.map { IPAMConfig(subnet: $0) })))
        return try #require(node.store.networks.named(name))
    }

    private mutating func refusal(_ request: ControlRequest) -> String {
        if case .failure(let error)? = node.request(request) { error.message } else { "" }
    }

    @Test mutating func `a network without an IPv6 subnet gets a unique-local one of its own`() throws {
        let subnets: [IPv6Subnet] = try ["a", "b"].map { try #require(try create($0).ipv6Subnet) }
        #expect(subnets.allSatisfy { $0.prefixLength == 64 && $0.address.high >> 56 == 0xfd })
        #expect(subnets[0] != subnets[1])
    }

    @Test mutating func `IPv4 is listed first, and a chosen IPv4 subnet is no larger than the IPv6 one`() throws {
        let configs: [IPAMConfig]? = try create("a", "fd00:7::/64", "10.7.0.0/24").ipam?.configs
        #expect(configs?.map(\.subnet) == ["10.7.0.0/24", "fd00:7::/64"] && configs?.last?.gateway == "fd00:7::1")
        #expect(try create("b", "fd00:8::/124").subnet?.prefixLength == 28)
    }

    @Test(arguments: [
        ([IPAMConfig(subnet: "fd00:7::/48")], "Pool overlaps"), ([IPAMConfig(subnet: "fd00::8/129")], "CIDR"),
        ([IPAMConfig(subnet: "fe80::/64")], "routes no such"), ([IPAMConfig(subnet: "fd73::/16")], "uses itself"),
        ([IPAMConfig(subnet: "fd00:8::/64"), IPAMConfig(subnet: "fd00:9::/64")], "only one"),
        ([IPAMConfig(subnet: "10.8.0.0/16"), IPAMConfig(subnet: "fd00:8::/120")], "use a /112"),
        ([IPAMConfig(subnet: "fd00:8::/64", gateway: "fd00:8::fe")], "is fd00:8::1,"),
        ([IPAMConfig(subnet: "fd00:8::/64", range: "fd00:8::/80")], "for IPv4 only"),
    ])
    mutating func `an unusable IPv6 subnet is refused with the reason`(configs: [IPAMConfig], reason: String) throws {
        _ = try create("a", "fd00:7::/64")
        #expect(refusal(.createNetwork(Self.spec("b", configs))).contains(reason))
        #expect(node.store.networks.named("b") == nil)
    }

    @Test func `a network that an earlier release stored with EnableIPv6 stays IPv4`() {
        let ipam: IPAM = IPAM(configs: [IPAMConfig(subnet: "10.0.1.0/24")])
        #expect(!AttachedNetwork(id: "n", spec: Self.spec("old"), ipamOptions: ipam).isDualStack)
        #expect(Network(id: "n", spec: Self.spec("old"), subnet: IPv4Subnet("10.0.1.0/24")).ipv6Mapping == nil)
    }

    @Test mutating func `a container on an overlay gets the IPv6 address that it asks for, or the reason`() throws {
        _ = try create("a", "10.7.0.0/24", "fd00:7::/64")
        func attach(_ container: String, _ ipv6: String, _ ipv4: String = "") -> ControlRequest {
            var wish = AttachmentWish(network: "a", containerName: container, aliases: [], address: IPv4Address(ipv4))
            wish.ipv6Address = IPv6Address(ipv6)
            return .attachment(nodeID: "n1", .attach(containerID: container, wish))
        }
        try node.demand(attach("c1", "fd00:7::20"))
        let given: ContainerAttachment? = node.machine.agent.containerAttachments?.first
        #expect(given?.address == IPv4Subnet("10.7.0.32/24") && given?.ipv6Address == IPv6Subnet("fd00:7::20/64"))
        #expect(refusal(attach("c2", "fd00:7::20")) == "Address already in use")
        #expect(refusal(attach("c2", "fd00:7::100")).hasSuffix("up to fd00:7::fe"))
        #expect(refusal(attach("c2", "fd00:7::10", "10.7.0.10")).contains("10.7.0.10 goes with fd00:7::a"))
    }

    @Test func `a port is given once for each address of either family`() {
        var bench: StandaloneBench = StandaloneBench()
        bench.send(.found([], []))
        let started: [Bool] = ["::1", "fd00::1", "127.0.0.1", "::1", "::", ""].enumerated().map { index, address in
            bench.create("c\(index)") {
                StandaloneBench.bridge(&$0)
                $0.ports = [PortBinding(transport: "tcp", containerPort: 80, hostAddress: address, hostPort: 8080)]
            }
            return bench.start("c\(index)") == ""
        }
        #expect(started == [true, true, true, false, false, false])
    }
}
