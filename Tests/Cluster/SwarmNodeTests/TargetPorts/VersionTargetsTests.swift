import LoadBalancer
import NameService
import Overlay
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Version `v1` of `web` listens on port 80, and `v2` on port 81.
@Suite struct VersionTargetsTests {
    private static let edgeLabel: String = "traefik.http.services.web.loadbalancer.server.port"

    private static func set(_ version: String, _ spec: inout ServiceSpec) {
        let port: UInt32 = version == "v1" ? 80 : 81
        spec.taskTemplate.containerSpec?.image = version
        spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: port, publishedPort: 8080)])
        spec.labels = (spec.labels ?? [:]).merging(["traefik.enable": "true", edgeLabel: "\(port)"]) { $1 }
    }

    private func start(_ change: (inout ServiceSpec) -> Void) throws -> RolloutHarness {
        try RolloutHarness(replicas: 2) { spec in
            Self.set("v1", &spec)
            change(&spec)
        }
    }

    /// Each backend's version with the ports to which the routing mesh and the edge send its traffic.
    private func routes(_ web: RolloutHarness) throws -> [String] {
        let port: PublishedPort = try #require(web.node.networking.publishedPorts.first)
        let records: [EndpointRecord] = web.node.names.directory.networks.values.flatMap { network in
            Array(network.services[id: web.id]?.endpoints ?? [])
        }
        return try (port.backends + (port.policy.canary?.backends ?? [])).map { address in
            let task: SwarmTask = try #require(
                web.wanted.first {
                    $0.networksAttachments?.contains { $0.addresses?.first?.address == address } == true
                }
            )
            let edge: [UInt16] = records.first { $0.containerName.hasSuffix(task.id) }?.edgePorts ?? []
            return "\(task.image) \(port.otherTargets[address] ?? port.targetPort) \(edge)"
        }.sorted()
    }

    @Test(arguments: ["stop-first", "start-first"])
    func `in an update and its rollback, each task has the port of its version`(order: String) throws {
        var web: RolloutHarness = try start { spec in
            spec.updateConfig = UpdateConfig(parallelism: 1, delay: 60_000_000_000, order: order)
            spec.rollbackConfig = spec.updateConfig
        }
        let mixed: [String] = ["v1 80 [80]", "v2 81 [81]"]
        try web.update { Self.set("v2", &$0) }
        web.pass(20)
        #expect(try routes(web) == mixed)
        web.pass(200)
        #expect(try routes(web) == ["v2 81 [81]", "v2 81 [81]"])
        #expect(web.node.networking.publishedPorts.map(\.otherTargets) == [[:]])
        try web.rollBack()
        web.pass(20)
        #expect(try routes(web) == mixed)
    }

    @Test func `a canary may change the target, and a restarted stable task keeps its own`() throws {
        var web: RolloutHarness = try start { $0.set("canary.steps", "50%:manual") }
        let stable: [ObjectID] = web.wanted.map(\.id)
        try web.update { Self.set("v2", &$0) }
        web.pass(20)
        #expect(web.wanted.filter { $0.image == "v1" }.map(\.id) == stable)
        try web.crash("v1")
        web.pass(20)
        #expect(try routes(web) == ["v1 80 [80]", "v1 80 [80]", "v2 81 [81]"])
        let refusal: String = web.refusal { try $0.update { $0.endpointSpec?.ports?[0].targetPort = 82 } }
        #expect(refusal.hasSuffix("the canary first"))
        try web.promote()
        web.pass(120)
        #expect(try routes(web) == ["v2 81 [81]", "v2 81 [81]"] && web.state == "completed")
    }

    @Test func `a paused update restores the old version with its ports`() throws {
        var web: RolloutHarness = try start { _ in }
        web.node.missingImages["v2"] = "no such image"
        try web.update { Self.set("v2", &$0) }
        web.pass(60)
        #expect(try web.state == "paused" && routes(web) == ["v1 80 [80]", "v1 80 [80]"])
        try web.crash("v1")
        web.pass(60)
        #expect(try routes(web) == ["v1 80 [80]", "v1 80 [80]"])
    }

    @Test func `only the same published ports, up to a limit, are followed`() {
        func spec(_ count: UInt32, to target: UInt32, from first: UInt32 = 8000) -> EndpointSpec {
            EndpointSpec(ports: (0..<count).map { PortConfig(targetPort: target + $0, publishedPort: first + $0) })
        }
        #expect(spec(64, to: 80).differsOnlyInTargets(from: spec(64, to: 81)))
        #expect(!spec(65, to: 80).differsOnlyInTargets(from: spec(65, to: 81)))
        #expect(!spec(1, to: 80).differsOnlyInTargets(from: spec(2, to: 81)))
        #expect(!spec(1, to: 80).differsOnlyInTargets(from: spec(1, to: 81, from: 9000)))
    }
}
