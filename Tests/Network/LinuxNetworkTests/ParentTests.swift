import Foundation
import Overlay
import SwarmCore
import Testing

@testable import LinuxNetwork

@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(1))) struct ParentTests {
    private static func desired(_ addresses: [String]) -> DesiredNetworking {
        var lan = DesiredNetworking.network("lan", "198.18.0.0/24")
        lan.parent = DesiredParent(link: "lan0")
        var desired = DesiredNetworking(networks: ["lan": lan])
        for (number, address) in addresses.enumerated() {
            let sandbox = DesiredNetworking.sandbox("m\(number)", on: "lan", address, way: "lan")
            desired.sandboxes[sandbox.id] = sandbox
        }
        return desired
    }

    @Test func `containers on a link of the host are on its LAN, and leave nothing there`() async throws {
        let node = TestNode()
        defer { node.stop() }
        let network = node.makeNetwork()
        try await network.start()
        let links = node.host("sh -c 'ip -o link 2>/dev/null | wc -l'")
        #expect(await network.apply(Self.desired(["198.18.0.50", "198.18.0.51"])) == NetworkReport())
        let ping = "busybox ping -c1 -W2"
        #expect(node.client("\(ping) 198.18.0.50").contains("1 packets received"))
        #expect(node.inside("m0", "\(ping) 198.18.0.51").contains("1 packets received"))
        #expect(node.inside("m0", "\(ping) 198.18.0.200").contains("1 packets received"))
        _ = await network.repair()
        #expect(await network.repair() == [])
        // The same address again, though the old namespace may not be gone yet.
        #expect(await network.apply(Self.desired([])) == NetworkReport())
        #expect(await network.apply(Self.desired(["198.18.0.50"])) == NetworkReport())
        #expect(node.client("\(ping) 198.18.0.50").contains("1 packets received"))
        var wrong = Self.desired(["198.18.0.50", "198.18.0.52"])
        wrong.networks["lan"]?.parent = DesiredParent(link: "nope")
        let report = await network.apply(wrong)
        #expect(report.sandboxes["m1"]?.contains("this node has no link nope") == true)
        await network.shutdown(removeEverything: true)
        #expect(node.host("sh -c 'ip -o link 2>/dev/null | wc -l'") == links)
    }

    @Test func `a client on the LAN of a container is answered by the way that it came`() async throws {
        let node = TestNode()
        defer { node.stop() }
        let network = node.makeNetwork()
        try await network.start()
        var desired = DesiredNetworking.example()
        desired.networks["lan"] = Self.desired([]).networks["lan"]
        for number in [1, 2] {
            let link = DesiredNetworking.sandbox("", on: "lan", "198.18.0.5\(number)", way: nil).interfaces
            desired.sandboxes["b\(number)"]?.interfaces += link
        }
        #expect(await network.apply(desired) == NetworkReport())
        for server in ["b1", "b2"] { try await node.serve(server, port: 80) }
        let fetch = "curl -s -m 3 http://"
        let seen = (0..<4).map { _ in node.client("\(fetch)198.18.0.11:8080/cgi-bin/who") }
        #expect(Set(seen) == ["b1 198.18.0.200", "b2 198.18.0.200"], "\(seen)")
        #expect(node.client("\(fetch)198.18.0.51/cgi-bin/who") == "b1 198.18.0.200")
        // Neighbours on the mesh: the node itself.
        #expect(node.host("\(fetch)127.0.0.1:8080/cgi-bin/who").hasPrefix("b"))
        _ = await network.repair()
        #expect(await network.repair() == [])
        #expect(node.inside("b1", "ip rule").contains("from 10.0.0.21 "))
        #expect(await network.apply(.example()) == NetworkReport())
        #expect(node.client("\(fetch)198.18.0.11:8080/cgi-bin/who").hasPrefix("b"))
        await network.shutdown(removeEverything: true)
    }

    @Test func `the link of a VLAN is made where it is missing, and goes with its last network`() async throws {
        let node = TestNode()
        defer { node.stop() }
        let network = node.makeNetwork()
        try await network.start()
        var desired = Self.desired(["198.18.0.50"])
        desired.networks["lan"]?.parent = DesiredParent(link: "lan0.50")
        let report = await network.apply(desired)
        // Not every kernel has VLANs, as the client's end of the LAN tells.
        if node.client("ip link add link lan0 name lan0.50 type vlan id 50") != "" {
            #expect(report.sandboxes["m0"]?.contains("lan0.50") == true)
        } else {
            #expect(report == NetworkReport())
            let address = "ip addr flush dev lan0; ip addr add 198.18.0.200/24 dev lan0.50; ip link set lan0.50 up"
            #expect(node.client("sh -c '\(address)'") == "")
            #expect(node.client("busybox ping -c1 -W2 198.18.0.50").contains("1 packets received"))
            _ = await network.repair()
            #expect(await network.repair() == [])
            #expect(await network.apply(Self.desired([])) == NetworkReport())
            #expect(!node.host("ip -o link").contains("lan0.50"))
        }
        await network.shutdown(removeEverything: true)
    }
}
