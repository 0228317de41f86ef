import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct ServiceHistoryTests {
    @Test func `scaling is no revision, and history raises no feature level`() throws {
        var web: RolloutHarness = try RolloutHarness(replicas: 1)
        try web.update { spec in
            spec.scale(to: 2)
            spec.labels = [:]
        }
        #expect(web.service.revisionLog == nil)
        try web.deploy("v2")
        #expect(try web.history.map(\.outcome) == ["completed", "updating"])
        web.pass(30)
        try web.update { $0.scale(to: 3) }
        let history: [ServiceRevision] = try web.history
        #expect(history.map(\.number) == [1, 2])
        #expect(history.map(\.changedFields) == [nil, ["TaskTemplate.ContainerSpec.Image"]])
        #expect(history.first?.createdAt == web.service.createdAt)
    }

    @Test func `a rollback to a revision restores it at the present scale, with its credential`() throws {
        var web: RolloutHarness = try RolloutHarness(replicas: 1)
        for version in 2...4 {
            var options: ServiceUpdateOptions = ServiceUpdateOptions()
            options.registryAuth = "token-\(version)"
            try web.node.updateService(web.id, options: options) { spec in
                spec.taskTemplate.containerSpec?.image = "v\(version)"
                spec.labels = version == 3 ? ["tier": "front"] : nil
            }
            web.pass(30)
        }
        try web.update { $0.scale(to: 2) }
        try web.rollBack(to: 3)
        #expect(web.images == ["v3", "v3"])
        #expect(web.service.spec.labels == ["tier": "front"])
        #expect(web.wanted.allSatisfy { $0.registryAuth == "token-3" })
        #expect(web.state == "rollback_completed")
        #expect(try web.history.map(\.rollbackTo) == [nil, nil, nil, nil, 3])
        #expect(web.refusal { try $0.rollBack(to: 5) } == "service web is at revision 5 already")
        #expect(web.refusal { try $0.rollBack(to: 9) } == "service web has no revision 9: it has 1, 2, 3, 4, 5")
    }

    @Test func `a revision whose secret or network is gone is refused`() throws {
        var web: RolloutHarness = try RolloutHarness(replicas: 1)
        try web.node.demand(.createSecret(SecretSpec(name: "key", data: "YQ==")))
        let secret: ObjectID = try #require(web.node.store.secrets.named("key")).id
        let network: ObjectID = try #require(web.node.store.networks.named("app")).id
        try web.update { $0.use(secret: secret) }
        try web.update { $0.taskTemplate = NodeHarness.spec("web").taskTemplate }
        web.pass(30)
        try web.node.demand(.removeSecret(id: secret))
        try web.node.demand(.removeNetwork(id: network))
        #expect(
            web.refusal { try $0.rollBack(to: 2) }.hasPrefix(
                "cannot roll back service web to revision 2: it uses secret key, network \(network), which have been"))
    }

    @Test func `the log is bounded and does not repeat what stays the same`() throws {
        var web: RolloutHarness = try RolloutHarness(replicas: 0) {
            $0.taskTemplate.containerSpec?.env = ["LARGE=" + String(repeating: "x", count: 20_000)]
        }
        for version in 2...15 { try web.deploy("v\(version)") }
        #expect(try web.history.map(\.spec.taskTemplate.containerSpec?.image) == (6...15).map { "v\($0)" })
        #expect(try #require(web.service.revisionLog).bytes.count < 2000)
        for letter in ["a", "b", "c"] {
            try web.update { $0.taskTemplate.containerSpec?.env = [String(repeating: letter, count: 20_000)] }
        }
        #expect(try web.history.map(\.number) == [17, 18])
    }

    @Test func `specifications that an earlier release wrote become revisions`() throws {
        var web: RolloutHarness = try RolloutHarness(replicas: 0)
        try web.deploy("v2")
        func images(_ service: Service) throws -> [String] {
            try ServiceHistory(of: service, in: web.node.store).revisions.map {
                "\($0.number):\($0.spec.taskTemplate.containerSpec?.image ?? "")"
            }
        }
        var service: Service = web.service
        service.revisionLog = nil
        #expect(try images(service) == ["1:v1", "2:v2"])
        service = web.service
        service.previousSpec = service.spec
        service.spec.taskTemplate.containerSpec?.image = "v3"
        #expect(try images(service) == ["1:v1", "2:v2", "3:v3"])
        // The stored patches no longer have their base, so they are not applied.
        service.previousSpec = service.spec
        service.spec.taskTemplate.containerSpec?.image = "v4"
        #expect(try images(service) == ["3:v3", "4:v4"])
    }

    @Test func `a fault starts when its label changes, and never by a rollback`() throws {
        var web: RolloutHarness = try RolloutHarness(replicas: 1) { $0.set("fault.reset", "10%") }
        let first: Timestamp = web.service.createdAt + .seconds(600)
        try web.update { $0.scale(to: 2) }
        #expect(web.service.faultExpiry == first)
        let changedAt: Timestamp = web.node.time
        try web.update { $0.set("fault.for", "5s") }
        #expect(web.service.faultExpiry == changedAt + .seconds(5))
        try web.update { $0.labels = nil }
        #expect(web.service.faultExpiry == nil)
        try web.rollBack()
        #expect(try #require(web.service.faultExpiry) < web.node.time)
    }
}

extension ServiceSpec {
    mutating func use(secret id: ObjectID) {
        let file: ReferencedFile = ReferencedFile(name: "key", uid: "0", gid: "0", mode: 0o444)
        taskTemplate.containerSpec?.secrets = [SecretReference(secretID: id, secretName: "key", file: file)]
    }
}
