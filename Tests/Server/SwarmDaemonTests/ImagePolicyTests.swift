import Admission
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

private let pinned = "example.com/app@sha256:" + String(repeating: "a", count: 64)

private func spec(_ image: String) -> ServiceSpec {
    ServiceSpec(name: "web", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: image)))
}

/// The leader's part, which is decided without a registry.
@Suite struct ImagePolicyTests {
    private struct Leader {
        var store = ObjectStore()

        /// Returns the refusal's code, or nil after applying the request.
        @discardableResult
        mutating func handle(_ request: ControlRequest, approval: ImageApproval? = nil, as caller: Principal = .daemon)
            -> SwarmError.Code?
        {
            var handler = RequestHandler(store: store, time: Timestamp(nanoseconds: 1), nodeID: "node")
            handler.principal = caller
            handler.principal.imageApproval = approval
            var generator = SystemRandomNumberGenerator()
            do { apply(try handler.handle(request, using: &generator).actions) } catch { return error.code }
            return nil
        }

        mutating func apply(_ actions: [StoreAction]) {
            _ = store.apply(Transaction(actions: actions, time: Timestamp(nanoseconds: 1)), at: store.index + 1)
        }

        mutating func set(_ policy: ImagePolicy) throws {
            let spec = try CustomResourceSpec(name: StoredImagePolicy.resourceName(stack: nil), policy)
            if store.resources["policy"] != nil { apply([.remove(.resource, "policy")]) }
            apply([.create(.resource(CustomResource(id: "policy", spec: spec)))])
        }

        func update(rollback: Bool = false, _ change: (inout ServiceSpec) -> Void = { _ in }) throws -> ControlRequest {
            var service = try #require(store.services.named("web"))
            change(&service.spec)
            var options = ServiceUpdateOptions()
            options.rollback = rollback
            return .updateService(id: service.id, version: service.version.index, service.spec, options)
        }
    }

    @Test func `the leader needs an approval under the current policy`() throws {
        var leader = Leader()
        let create = ControlRequest.createService(spec(pinned), registryAuth: nil)
        try leader.set(ImagePolicy(scanner: ImageScanner(url: "https://example.com/old")))
        let outdated = try leader.store.imageRequirements(stack: nil).approval(of: pinned)
        try leader.set(ImagePolicy(scanner: ImageScanner(url: "https://example.com/new")))
        let current = try leader.store.imageRequirements(stack: nil).approval(of: pinned)
        let codes = [nil, outdated, current].map { leader.handle(create, approval: $0) }
        #expect(codes == [.failedPrecondition, .failedPrecondition, nil])
    }

    @Test func `only an admin's request for the exempt stack needs no approval, and other rules still hold`() throws {
        func code(_ image: String, in stack: String, _ role: Role, stacks: [String]? = nil) throws -> SwarmError.Code? {
            var (leader, service, caller) = (Leader(), spec(image), Principal(.daemon, role: role))
            (service.name, service.labels, caller.stacks) = ("\(stack)_hook", [StackLabel.namespace: stack], stacks)
            let scanner = ImageScanner(url: "https://example.com", exemptStack: "scanner")
            try leader.set(ImagePolicy(allow: ["example.com"], scanner: scanner))
            return leader.handle(.createService(service, registryAuth: nil), as: caller)
        }
        #expect(try code("example.com/hook", in: "scanner", .admin) == nil)
        #expect(try code("busybox", in: "scanner", .admin) == .permissionDenied)
        #expect(try code(pinned, in: "shop", .admin) == .failedPrecondition)
        #expect(try code(pinned, in: "scanner", .operator) == .failedPrecondition)
        #expect(try code(pinned, in: "scanner", .admin, stacks: ["scanner"]) == .failedPrecondition)
    }

    @Test func `a scanner that only warns needs neither an approval nor a digest`() throws {
        var leader = Leader()
        try leader.set(ImagePolicy(scanner: ImageScanner(url: "https://example.com", mode: "warn")))
        #expect(leader.handle(.createService(spec("busybox"), registryAuth: nil)) == nil)
    }

    @Test func `a service from before the policy can be scaled and fixed, but not rolled back`() throws {
        var leader = Leader()
        leader.handle(.createService(spec("busybox"), registryAuth: nil))
        try leader.set(ImagePolicy(allow: ["example.com"]))
        var codes = [leader.handle(try leader.update { $0.mode.replicated = ReplicatedMode(replicas: 3) })]
        codes.append(leader.handle(try leader.update { $0.taskTemplate.containerSpec?.env = ["A=1"] }))
        codes.append(leader.handle(try leader.update { $0.taskTemplate.containerSpec?.image = pinned }))
        codes.append(leader.handle(try leader.update(rollback: true)))
        #expect(codes == [nil, .permissionDenied, nil, .permissionDenied])
    }

    @Test func `a worker that reaches no manager remembers the policy, also after a restart`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1) { cluster in
            let (manager, worker) = (cluster.hosts[0], cluster.hosts[1])
            #expect(await !worker.node.containerImages.presence.hasPolicies())
            let policy = try CustomResourceSpec(name: "swarm", ImagePolicy(requireDigest: true))
            try await cluster.submit(.resource(.create(policy)))
            // A query can time out on a slow machine.
            for _ in 0..<30 where await !worker.node.containerImages.presence.hasPolicies() {}
            await manager.stop()
            await worker.stop()
            try await worker.start()
            #expect(await worker.node.containerImages.presence.hasPolicies())
        }
    }
}
