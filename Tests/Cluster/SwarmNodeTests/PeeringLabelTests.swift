import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// What the leader does with `export`, `failover` and peers in `allow.from`.
struct PeeringLabelTests {
    private var node = NodeHarness()

    init() throws {
        node.start()
        try node.demand(.createNetwork(NetworkSpec(name: "app")))
    }

    private static func spec(_ key: String, _ value: String = "east", networks: [String] = ["app"]) -> ServiceSpec {
        var spec = NodeHarness.spec("web", networks: networks)
        spec.labels = ["com.swarmd." + key: value]
        return spec
    }

    @Test mutating func `a label that could not work is refused`() {
        var roundRobin = Self.spec("failover")
        roundRobin.endpointSpec = EndpointSpec(mode: "dnsrr")
        let cases = [
            (roundRobin, "needs a virtual IP"), (Self.spec("failover", networks: []), "the service has none"),
            (Self.spec("export", networks: ["host"]), "only on overlay and bridge networks"),
            (Self.spec("export", "true"), "cannot be the name of a peer"), (Self.spec("failover", "*"), "peer name"),
        ]
        for (spec, reason) in cases {
            var message = ""
            do { _ = try node.createService(spec) } catch { message = "\(error)" }
            #expect(message.contains(reason))
        }
        #expect(node.store.services.named("web") == nil)
    }

    @Test mutating func `a share is refused beside the settings that it would bypass`() throws {
        func spec(_ key: String, _ value: String) -> ServiceSpec {
            var spec = Self.spec("peer.share", "east:10%")
            spec.labels?["com.swarmd." + key] = value
            return spec
        }
        let cases: [(ServiceSpec, String)] = [
            (spec("peer.share", "east"), "such as west:20%"), (spec("peer.share", "a:60%,b:41%"), "more than 100%"),
            (spec("peer.share", "a:1%,a:2%"), "twice"), (spec("lb.policy", "source-hash"), "bypass"),
            (spec("lb.rate-limit", "5/s"), "bypass"), (spec("fault.drop", "1%"), "bypass"),
            (spec("primary.http", "80/"), "two databases"),
            (Self.spec("peer.share", "east:1%", networks: []), "the service has none"),
            (Self.spec("api.scrape-port", "9324"), "needs a role"),
        ]
        for (refused, reason) in cases {
            var message = ""
            do { _ = try node.createService(refused) } catch { message = "\(error)" }
            #expect(message.contains(reason))
        }
        _ = try node.createService(spec("canary.steps", "10%:manual"))
    }

    @Test mutating func `an export reaches the running tasks, and replaces none`() throws {
        let id = try node.createService(Self.spec("failover"))
        let before = node.running(id).map(\.id)
        var service = try #require(node.store.services[id])
        service.spec.labels = ["com.swarmd.export": "east"]
        try node.demand(.updateService(id: id, version: service.version.index, service.spec, ServiceUpdateOptions()))
        node.advance(.seconds(60))
        #expect(node.running(id).map(\.id) == before)
        #expect(node.running(id).map(\.options.export) == [["east"]])
    }
}
