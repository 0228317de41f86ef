import NameService
import Ports
import SwarmCore
import Testing

@testable import SwarmNode

@Suite struct StandaloneLinkTests {
    private static func linked(_ wishes: inout StandaloneContainer) {
        StandaloneBench.bridge(&wishes)
        var host = HostSettings()
        host.links = [ContainerLink(containerID: "db", containerName: "name-db", alias: "store")]
        wishes.host = host
    }

    private static func entry(_ bench: StandaloneBench) -> String? {
        bench.hosts["app"]?.first { $0.contains(" store") }
    }

    @Test func `a linked container is found by its alias, also where it is after its next start`() throws {
        var bench = StandaloneBench()
        bench.send(.found([], []))
        bench.create("db", StandaloneBench.bridge)
        bench.create("app", Self.linked)
        #expect(bench.start("db") == "")
        #expect(bench.start("app") == "")
        let first = try #require(bench.saved["db"]?.endpoints.first?.address?.address)
        #expect(Self.entry(bench) == "\(first) store db name-db")
        bench.exit("db")
        // Another takes its address meanwhile.
        bench.create("other") { wishes in
            StandaloneBench.bridge(&wishes)
            wishes.endpoints[0].wantedAddress = first
        }
        #expect(bench.start("other") == "")
        #expect(bench.start("db") == "")
        let second = try #require(bench.saved["db"]?.endpoints.first?.address?.address)
        #expect(second != first)
        #expect(Self.entry(bench) == "\(second) store db name-db")
        #expect(bench.machine.hasLink("app", alias: "store"))
        bench.send(.linkRemoved(containerID: "app", alias: "store"))
        #expect(Self.entry(bench) == nil)
        #expect(!bench.machine.hasLink("app", alias: "store"))
    }

    @Test func `a link on a network of a user's making is a name that only this container is answered`() {
        var bench = StandaloneBench()
        bench.send(.found([], []))
        let subnet = IPv4Subnet(IPv4Address(0xC0A8_0900), prefixLength: 24)
        bench.send(
            .networkMade(
                LocalNetwork(
                    id: "n", name: "own", subnet: subnet, gateway: IPv4Address(0xC0A8_0901), createdAt: .zero)))
        bench.create("app") { wishes in
            wishes.networkMode = "own"
            wishes.endpoints = [StandaloneEndpoint(networkID: "", networkName: "own", isOverlay: false)]
            wishes.endpoints[0].links = ["db:store"]
        }
        #expect(bench.start("app") == "")
        let linked = ResolverScope(networks: ["n"], links: ["store": "db"])
        #expect(bench.machine.networking.scopes["app"] == linked)
        bench.send(.linkRemoved(containerID: "app", alias: "store"))
        #expect(bench.machine.networking.scopes["app"] == ResolverScope(networks: ["n"]))
        #expect(bench.saved["app"]?.endpoints.first?.links == nil)
    }
}
