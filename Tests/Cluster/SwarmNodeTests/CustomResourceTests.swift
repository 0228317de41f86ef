import Admission
import Consensus
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Kinds and fields that the node machine does not know, through its log and its snapshots as real bytes.
@Suite struct CustomResourceTests {
    private struct Token: ResourcePayload, Equatable {
        static let kind = "sample"
        var role = "viewer"
        var scopes: [String]? = ["shop"]

        func validate() throws(SwarmError) {
            if role.isEmpty { throw SwarmError(.invalidArgument, "a token needs a role") }
        }
    }

    /// The same kind in a release that has no scopes.
    private struct OlderToken: ResourcePayload {
        static let kind = "sample"
        var role: String

        func validate() {}
    }

    private var node = NodeHarness()

    init() {
        node.codec.isPacked = true
        node.start()
    }

    private mutating func create(_ spec: CustomResourceSpec) throws -> CustomResource {
        try node.demand(.resource(.create(spec)))
        return try #require(node.store.resource(ofKind: spec.kind, named: spec.name))
    }

    private mutating func refusal(_ request: ResourceRequest) -> SwarmError.Code? {
        if case .failure(let error) = node.request(.resource(request)) { error.code } else { nil }
    }

    /// Makes the node take a snapshot, and restarts it from there.
    private mutating func restartFromSnapshot() throws {
        var cluster = try #require(node.store.cluster)
        cluster.spec.raft = RaftConfig(snapshotInterval: 1)
        node.send(.bootstrap(ticket: 2, [.update(.cluster(cluster))]))
        try #require(node.disk.entries.isEmpty)
        node.restart()
    }

    @Test mutating func `a resource is created, updated and removed, and its name is unique in its kind`() throws {
        let made = try create(CustomResourceSpec(name: "ci", labels: ["a": "b"], Token()))
        _ = try create(CustomResourceSpec(kind: "peer", name: "ci", payload: PackedValue(1)))
        #expect(node.store.resources(ofKind: Token.kind) == [made])
        #expect(refusal(.create(try CustomResourceSpec(name: "CI", Token()))) == .conflict)

        var spec = made.spec
        try spec.setPayload(Token(role: "admin"))
        try node.demand(.resource(.update(id: made.id, version: made.version.index, spec)))
        #expect(try node.store.resources[made.id]?.spec.payload(as: Token.self).role == "admin")
        #expect(refusal(.update(id: made.id, version: made.version.index, spec)) == .outdatedVersion)

        #expect(refusal(.remove(kind: "peer", id: made.id)) == .notFound)
        try node.demand(.resource(.remove(kind: Token.kind, id: made.id)))
        #expect(node.store.resources(ofKind: Token.kind).isEmpty)
    }

    @Test mutating func `bad names, large payloads, renames and the swarm's own kind are refused`() throws {
        #expect(throws: SwarmError.self) { try CustomResourceSpec(name: "ci", Token(role: "")) }
        let made = try create(CustomResourceSpec(name: "ci", Token()))
        let large = try PackedValue(String(repeating: "x", count: SwarmLimit.resourcePayloadBytes.maximum))
        for spec in [
            CustomResourceSpec(kind: "a/b", name: "c", payload: made.spec.payload),
            CustomResourceSpec(kind: "a", name: "", payload: made.spec.payload),
            CustomResourceSpec(kind: "a", name: "b", payload: large),
        ] {
            #expect(refusal(.create(spec)) == .invalidArgument)
        }
        let renamed = try CustomResourceSpec(name: "other", Token())
        #expect(refusal(.update(id: made.id, version: made.version.index, renamed)) == .invalidArgument)
        #expect(refusal(.remove(kind: FeatureUse.kind, id: FeatureUse.kind)) == .invalidArgument)
    }

    @Test mutating func `a resource comes back unchanged from the log and from a snapshot`() throws {
        let made = try create(CustomResourceSpec(name: "ci", labels: ["a": "b"], Token()))
        let usage = node.store.usage.resources(ofKind: Token.kind)
        node.restart()
        #expect(node.store.resources[made.id] == made)
        try restartFromSnapshot()
        #expect(node.store.resources(ofKind: Token.kind) == [made])
        #expect(node.store.usage.resources(ofKind: Token.kind) == usage)
    }

    @Test func `a full kind leaves room for the others`() throws {
        let payload = try CustomResourceSpec(name: "ci", Token()).payload
        func creation(_ kind: String, _ name: String) -> StoreAction {
            .create(.resource(CustomResource(id: name, spec: .init(kind: kind, name: name, payload: payload))))
        }
        var store = ObjectStore()
        let actions = (0..<SwarmLimit.resources.maximum).map { creation("note", "n\($0)") }
        _ = store.apply(Transaction(actions: actions, time: .zero), at: 1)
        #expect(throws: SwarmError.self) { try LimitCheck(store: store).check(creation("note", "further")) }
        try LimitCheck(store: store).check(creation(Token.kind, "ci"))
    }

    @Test func `a snapshot of a newer format is refused`() throws {
        let newer = try Packed.encode(["formatVersion": DataFormat.current + 1])
        #expect(throws: SwarmError(.failedPrecondition, "")) { try Packed.decode(StoreImage.self, from: newer) }
    }

    @Test func `an older release keeps the unknown fields of a payload that it changes`() throws {
        var spec = try CustomResourceSpec(name: "ci", Token())
        try spec.setPayload(OlderToken(role: "admin"))
        #expect(try spec.payload(as: Token.self) == Token(role: "admin"))
    }

    @Test mutating func `a leader keeps unknown fields in every object that it rewrites`() throws {
        var spec = NodeHarness.spec("web")
        spec.taskTemplate.containerSpec?.mounts = [Mount(type: "tmpfs", target: "/tmp", readOnly: true)]
        try node.demand(.createService(spec, registryAuth: "login"))
        // Two keys get names that this build does not know: one at the top, and one in a list deep inside.
        for index in node.disk.entries.indices {
            node.disk.entries[index].payload.replace("RegistryAuth".utf8, with: "FutureField1".utf8)
            node.disk.entries[index].payload.replace("ReadOnly".utf8, with: "NextYear".utf8)
        }
        node.restart()
        let service = try #require(node.store.services.named("web"))
        let task = try #require(node.running(service.id).first)
        #expect(service.unknownFields.paths == ["FutureField1", "Spec.TaskTemplate.ContainerSpec.Mounts[0].NextYear"])
        #expect(task.unknownFields.paths.contains("Spec.ContainerSpec.Mounts[0].NextYear"))

        // A client replaces the whole specification, and the agent and the planner rewrite the task.
        spec = service.spec
        spec.labels = ["changed": "yes"]
        try node.demand(.updateService(id: service.id, version: service.version.index, spec, .init()))
        node.exit(try #require(task.status.containerStatus?.containerID), code: 1)
        for isSnapshot in [false, true] {
            if isSnapshot { try restartFromSnapshot() } else { node.restart() }
            #expect(node.store.services[service.id]?.spec.labels == ["changed": "yes"])
            #expect(node.store.services[service.id]?.unknownFields.paths == service.unknownFields.paths)
            #expect(node.store.tasks[task.id]?.status.state == .failed)
            #expect(node.store.tasks[task.id]?.unknownFields.paths == task.unknownFields.paths)
        }
    }

    @Test mutating func `a snapshot keeps a part that this build does not know`() throws {
        var bytes = try Packed.encode(node.store)
        bytes.replace("resources".utf8, with: "futureMap".utf8)
        let again = try Packed.encode(Packed.decode(StoreImage.self, from: bytes).store)
        #expect(try Packed.decode(StoreImage.self, from: again).unknownFields.paths == ["futureMap"])
    }
}
