import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

struct TunnelRightsTests {
    private var swarm = PlacementSwarm(nodes: 1)
    private let key: Secret

    init() throws {
        try swarm.submit(.createNetwork(NetworkSpec(name: "shop_default", labels: [StackLabel.namespace: "shop"])))
        try swarm.submit(.createSecret(SecretSpec(name: "tunnel-a", labels: [TunnelLabel.key: ""], data: "YQ==")))
        key = try #require(swarm.store.secrets.named("tunnel-a"))
    }

    private static func mount(_ key: Secret, in spec: inout ServiceSpec) {
        let file = ReferencedFile(name: "key", uid: "0", gid: "0", mode: 0o400)
        spec.taskTemplate.containerSpec?.secrets = [
            SecretReference(secretID: key.id, secretName: key.spec.name, file: file)
        ]
    }

    private mutating func addTunnel(_ name: String, _ options: [String: String] = [:]) throws {
        try swarm.create(name, 1, options.merging(["container.devices": "/dev/net/tun"]) { $1 }) { [key] spec in
            spec.labels?[TunnelLabel.key] = "198.19.0.0/30"
            spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "shop_default")]
            spec.taskTemplate.containerSpec?.capabilityAdd = ["CAP_NET_ADMIN", "CAP_SETUID", "CAP_SETGID"]
            spec.taskTemplate.containerSpec?.capabilityDrop = ["ALL"]
            spec.taskTemplate.containerSpec?.sysctls = ["net.ipv4.ip_forward": "1"]
            Self.mount(key, in: &spec)
        }
    }

    @Test(arguments: [Role.deployer, .operator]) mutating func `no spelling gets past the leader`(role: Role) throws {
        try addTunnel("laptop")
        try addTunnel("former")
        try swarm.update("former") { ($0.labels, $0.taskTemplate.containerSpec) = ([:], ContainerSpec(image: "v2")) }
        try swarm.create("plain", 1)
        let (key, laptop, former) = (key, try swarm.service("laptop"), try swarm.service("former"))
        var rollback = ServiceUpdateOptions()
        rollback.rollback = true
        swarm.principal.role = role
        let requests: [(inout PlacementSwarm) throws -> Void] = [
            { try $0.create("b", 1) { $0.labels = [TunnelLabel.key: ""] } },
            { try $0.create("b", 1) { Self.mount(key, in: &$0) } },
            { try $0.create("b", 1, ["sidecar.of": "laptop"]) },
            { try $0.update("plain") { $0.labels = [TunnelLabel.key: ""] } },
            { try $0.update("laptop") { $0.taskTemplate.containerSpec?.args = ["run", "another key"] } },
            { try $0.update("laptop") { ($0.labels, $0.taskTemplate) = ([:], former.spec.taskTemplate) } },
            { try $0.submit(.updateService(id: former.id, version: former.version.index, former.spec, rollback)) },
            { try $0.submit(.removeService(id: laptop.id)) },
            { try $0.submit(.createSecret(SecretSpec(name: "b", labels: [TunnelLabel.key: ""], data: "Yg=="))) },
            { try $0.submit(.updateSecret(id: key.id, version: key.version.index, SecretSpec(name: "tunnel-a"))) },
            { try $0.submit(SecretRotation.command(for: key, data: "Yg==").request()) },
        ]
        for request in requests { #expect(swarm.refusal(request).contains("only an admin")) }
        #expect(swarm.refusal { try $0.update("laptop") { _ in } } == "accepted")
    }

    @Test(arguments: [AdmissionLevel.baseline, .restricted])
    mutating func `an admin's tunnel needs no grant, and gets no more than a tunnel needs`(level: AdmissionLevel) throws
    {
        try swarm.setPolicy(StackPolicy.defaultName) { $0.level = level }
        try addTunnel("laptop")
        #expect(PolicyReport(name: StackPolicy.defaultName, in: swarm.store).violations.isEmpty)
        let privileged = swarm.refusal { try $0.update("laptop") { $0.set("container.privileged", "true") } }
        let unlabelled = swarm.refusal { try $0.update("laptop") { $0.labels?[TunnelLabel.key] = nil } }
        #expect(privileged.contains("[privileged]") && unlabelled.contains("[ownership]"))
    }
}
