import Admission
import BuildKitAPI
import BuildPlanning
import ContainerdRuntime
import DockerAPI
import ImageBuilding
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A build that the swarm's policies allow its caller, by whichever API it was asked for.
struct AdmittedBuild: Sendable {
    let api: NodeAPI
    var options: BuildOptions
    let permit: BuildPermit
    let owner: PoolOwner
    /// Nil for the default bridge.
    let networkID: String?
    /// Nil on a node that is no manager.
    let requirements: ImageRequirements?
    /// Nil for a caller without a stack limit.
    let ownership: ImageOwnership?
    var warnings: [String]
    private let runtime: ContainerdRuntimeService

    init(_ query: BuildQuery, for principal: Principal, _ api: NodeAPI) async throws {
        var options = try query.options(architecture: api.facts.architecture)
        options.stack = try BuildPermit.stack(of: options, for: principal)
        RequestNotes.note(
            "image", name: options.names.joined(separator: " "),
            labels: options.stack.map { [StackLabel.namespace: $0] } ?? [:],
            image: options.remote.flatMap { try? GitSource($0).shown } ?? "")
        let store = try await Self.store(for: principal, api)
        let ownership = store.flatMap { store in options.stack.map { ImageOwnership(stack: $0, in: store) } }
        var policy = try store.map { try Self.policy(of: options.stack, for: principal, in: $0) }
        policy?.takenNames = options.names.filter { ownership?.isTaken($0) == true }
        permit = try BuildPermit(options, for: principal, under: policy ?? .init())
        let network = try await BuildSandbox.admit(options, for: principal, in: store, api)
        guard let runtime = api.runtime as? ContainerdRuntimeService else {
            throw SwarmError(.unimplemented, "cannot build: this node does not use containerd")
        }
        requirements = try store?.imageRequirements(stack: options.stack, for: principal)
        (self.api, self.options, self.runtime, owner) = (api, options, runtime, principal.poolOwner)
        (networkID, warnings) = (network.networkID, query.warnings + network.warnings)
        self.ownership = principal.stacks == nil ? nil : ownership
    }

    /// The tags that the build moves, as `NAME:TAG`.
    var tags: [String] {
        (options.movesTags ? options.names : []).compactMap { ImageReference($0) }
            .map { "\($0.familiarName):\($0.effectiveTag ?? "")" }
    }

    func run(
        _ job: BuildJob, on builder: Builder, logins: RegistryLoginTable, session: SessionInputs?,
        report: @escaping @Sendable (BuildProgress) async throws -> Void
    ) async throws -> BuiltImage {
        for warning in warnings { try await report(.warning(warning)) }
        let gate = BuildImageGate(api, requirements, stack: options.stack, for: owner)
        let node = NodeBuild(build: self, gate: gate, logins: logins, session: session, send: report)
        let image = try await builder.run(job, images: BuildImageStore(runtime), on: node)
        for tag in tags {
            api.publish(
                SwarmEvent(
                    type: "image", action: "tag", actorID: image.id, attributes: ["name": tag], scope: "local",
                    time: api.now()))
        }
        return image
    }

    /// Nil on a node that is no manager. It has no admission policies, so only an admin may build there.
    private static func store(for principal: Principal, _ api: NodeAPI) async throws(SwarmError) -> ObjectStore? {
        if await api.view.isManager { return try await api.read() }
        guard principal.role == .admin, principal.stacks == nil else {
            throw SwarmError(
                .permissionDenied, "only an admin may build on a node that is not a manager: use a manager")
        }
        return nil
    }

    private static func policy(
        of stack: String?, for principal: Principal, in store: ObjectStore
    ) throws(SwarmError) -> BuildPermit.Policy {
        let effective = PolicySet(store).policy(of: stack)
        func enforces(_ rule: AdmissionRule) -> Bool {
            effective.mode(of: rule, isCallerLimited: principal.stacks != nil) == .enforce
        }
        var policy = BuildPermit.Policy()
        (policy.forbidsHostPaths, policy.forbidsHostNetwork) = (enforces(.hostPath), enforces(.hostNetwork))
        (policy.egressList, policy.grantsMetadata) = (effective.allowTo, effective.metadata == .allow)
        policy.restrictsNames = enforces(.name) || !store.resources(ofKind: ImagePolicy.kind).isEmpty
        return policy
    }
}
