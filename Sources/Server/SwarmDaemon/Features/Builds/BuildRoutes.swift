import Admission
import BuildPlanning
import ContainerdRuntime
import DockerAPI
import EngineHTTP
import ImageBuilding
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Docker's classic `POST /build`, the same with secrets.
enum BuildRoutes {
    static func add(to router: inout Router, _ builder: Builder, _ api: NodeAPI) {
        router.on(.POST, "/build", access: .build, stacks: .filtered) {
            try await build($0, hasSecrets: false, builder, api)
        }
        router.on(.POST, "/swarmd/build", access: .build, stacks: .filtered) {
            try await build($0, hasSecrets: true, builder, api)
        }
        BuildCacheRoutes.add(to: &router, builder, api)
    }

    private static func build(
        _ request: Request, hasSecrets: Bool, _ builder: Builder, _ api: NodeAPI
    ) async throws -> Response {
        let query = BuildQuery(items: request.query)
        var options = try query.options(architecture: api.facts.architecture)
        options.stack = try BuildPermit.stack(of: options, for: request.principal)
        RequestNotes.note(
            "image", name: options.names.joined(separator: " "),
            labels: options.stack.map { [StackLabel.namespace: $0] } ?? [:],
            image: options.remote.flatMap { try? GitSource($0).shown } ?? "")
        let store = try await store(for: request.principal, api)
        // Older nodes could not fetch the image, so its tasks would fail there.
        try store?.require(Feature("building an image", level: .automation))
        let ownership = store.flatMap { store in options.stack.map { ImageOwnership(stack: $0, in: store) } }
        var policy = try store.map { try self.policy(of: options.stack, for: request.principal, in: $0) }
        policy?.takenNames = options.names.filter { ownership?.isTaken($0) == true }
        let permit = try BuildPermit(options, for: request.principal, under: policy ?? .init())
        let network = try await BuildSandbox.admit(options, for: request.principal, in: store, api)
        guard let runtime = api.runtime as? ContainerdRuntimeService else {
            throw SwarmError(.unimplemented, "cannot build: this node does not use containerd")
        }
        let body = try await BuildBody(request.body, hasSecrets: hasSecrets)
        options.secrets = body.secrets
        guard options.builderImage == nil || options.secrets.values.isEmpty else {
            throw SwarmError(.invalidArgument, "cannot build: a builder image cannot use secrets. Write a Dockerfile")
        }
        let job = try await builder.accept(options, for: request.principal.poolOwner)
        let warnings = try await query.warnings + (options.remote == nil ? job.receive(body.context) : [])
        let requirements = try store?.imageRequirements(stack: options.stack)
        let logins = RegistryLoginTable(header: request.head.headers.first(name: "x-registry-config"))
        RequestNotes.current?.change { $0.reportsInBody = true }
        let isQuiet = query.isOn("q")
        return Response(
            .ok, headers: Response.jsonHeaders,
            body: .stream { writer in
                let node = NodeBuild(
                    api: api, permit: permit, stack: job.options.stack, owner: job.owner,
                    networkID: network.networkID, requirements: requirements,
                    ownership: request.principal.stacks == nil ? nil : ownership, logins: logins,
                    writer: isQuiet ? nil : writer)
                do {
                    for warning in warnings + network.warnings { try await node.report("Warning: \(warning)\n") }
                    let image = try await builder.run(job, images: BuildImageStore(runtime), on: node)
                    try await announce(image, job.options, isQuiet: isQuiet, to: writer, api)
                } catch let error as SwarmError {
                    RequestNotes.current?.change { $0.hasFailed = true }
                    let text = JSONString.quoted(error.description)
                    try await writer.write("{\"errorDetail\":{\"message\":\(text)},\"error\":\(text)}\r\n")
                }
            })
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
        policy.egressList = effective.allowTo
        policy.restrictsNames = enforces(.name) || !store.resources(ofKind: ImagePolicy.kind).isEmpty
        return policy
    }

    /// docker-py finds the image by the line `Successfully built`. A quiet client prints all that it gets.
    private static func announce(
        _ image: BuiltImage, _ options: BuildOptions, isQuiet: Bool, to writer: BodyWriter, _ api: NodeAPI
    ) async throws {
        let tags = (options.movesTags ? options.names : []).compactMap { ImageReference($0) }
            .map { "\($0.familiarName):\($0.effectiveTag ?? "")" }
        for tag in tags {
            api.publish(
                SwarmEvent(
                    type: "image", action: "tag", actorID: image.id, attributes: ["name": tag], scope: "local",
                    time: api.now()))
        }
        try await writer.write("{\"aux\":{\"ID\":\"\(image.id)\",\"Digest\":\"\(image.digest)\"}}\r\n")
        let built = "Successfully built \(image.id.dropFirst("sha256:".count).prefix(12))"
        for line in isQuiet ? [image.id] : [built] + tags.map({ "Successfully tagged \($0)" }) {
            try await writer.write(NodeBuild.message(line + "\n"))
        }
    }
}
