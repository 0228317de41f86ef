import APITypes
import Compose
import DockerAPI
import EngineHTTP
import LibCrypto
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel

/// The routes that start, follow and stop operations.
struct OperationRoutes: Sendable {
    private static let sourceFields: [String] = ["Files", "Variables", "Build", "Prune"]

    let source: any DashboardSource
    let runner: OperationRunner

    func add(to router: inout Router) {
        let uploads: KeyValuePairs<OperationOrder.Action, [String]> = [
            .check: Self.sourceFields, .plan: Self.sourceFields + ["Revision"], .deploy: Self.sourceFields,
            .rollback: ["Revision"],
        ]
        for (action, fields) in uploads {
            router.on(.POST, "/swarmd/stacks/{name}/\(action.rawValue)", access: .deployer, stacks: .filtered) {
                try await upload(action, fields, $0)
            }
        }
        router.on(.DELETE, "/swarmd/stacks/{name}", access: .deployer, stacks: .filtered) { request in
            let stack: String = try request.ownStack()
            _ = try await source.read()
            return try await start(OperationOrder(.remove, stack), in: stack, request)
        }
        router.on(.POST, "/swarmd/configs/{id}/rotate", access: .deployer, stacks: .filtered) { try await rotate($0) }
        router.on(.POST, "/swarmd/edge/enable", access: .admin) { request in
            var order = OperationOrder(.edge)
            let fields: [String] = OperationOrder.Edge.CodingKeys.allCases.map(\.rawValue)
            let edge: OperationOrder.Edge = try await UploadReader.shared.read(request, fields: fields)
            order.edge = edge
            return try await start(order, in: nil, request)
        }
        router.on(.GET, "/swarmd/operations/{id}", access: .deployer, stacks: .filtered) {
            try .report(operation($0).details)
        }
        router.on(.POST, "/swarmd/operations/{id}/stop", access: .deployer, stacks: .filtered) { request in
            let found: StackOperation = try operation(request)
            RequestNotes.note(
                "operation", name: found.id, labels: found.stack.map { [StackLabel.namespace: $0] } ?? [:])
            runner.stop(found.id)
            return Response(.noContent)
        }
        router.on(.GET, "/swarmd/stack-templates", access: .deployer, stacks: .shared) {
            try await start(OperationOrder(.templates), in: nil, $0)
        }
    }

    private func upload(_ action: OperationOrder.Action, _ fields: [String], _ request: Request) async throws
        -> Response
    {
        let name: String = try request.ownStack()
        guard (try? NameRule.checkService(name)) != nil else {
            throw SwarmError(
                .invalidArgument,
                "invalid stack name \(name.debugDescription): use up to 63 letters and digits, with - or _ between them"
            )
        }
        let body: StackUpload = try await UploadReader.shared.read(
            request, fields: fields + ["Registry", "Base", "Fingerprint", "AcceptDataLoss"])
        let store: ObjectStore = try await source.read()
        let (stack, fingerprint) = (StoredStack(name, in: store), try StackBaseline(of: name, in: store).hash())
        if action != .check { try RevisionConfig.require(base: body.base, of: name, in: stack.state) }
        guard !action.changesSwarm || body.fingerprint ?? fingerprint == fingerprint else {
            throw SwarmError(
                .conflict, "stack \(name) has changed since the plan: review a new plan. Nothing was changed")
        }
        var order = OperationOrder(action, name)
        (order.registry, order.revision, order.base) = (body.registry, body.revision, body.base)
        order.acceptsDataLoss = body.acceptsDataLoss
        if body.revision == nil, action != .rollback {
            order.source = try body.completed(from: stack.source?.content)
        } else {
            guard let number = body.revision, body.files ?? body.variables == nil, body.build ?? body.prune == nil
            else {
                throw SwarmError(.invalidArgument, "a rollback needs a Revision, and takes no files or their options")
            }
            _ = try stack.revision(String(number))
        }
        guard action == .plan else { return try await start(order, in: name, request) }
        let sources: [StoredSource] = stack.sources + (order.source.map { [$0] } ?? [])
        return try await start(order, in: name, request, fingerprint: fingerprint, hiding: sources)
    }

    private func rotate(_ request: Request) async throws -> Response {
        let body: [String: String] = try await UploadReader.shared.read(request, fields: ["Data"])
        let store: ObjectStore = try await source.read()
        let config: Config = try Visibility(request.principal, store).config(request.capture("id"))
        try request.requireOwnership(of: config.spec.labels, to: "change config \(config.spec.name)")
        var order = OperationOrder(.rotate, config.id)
        order.data = body["Data"]
        // An editor learns of a conflict while it still has the user's text.
        _ = try ConfigRotation(
            of: config, to: order.data ?? "",
            in: StackState(configs: store.configs.sorted, services: store.services.sorted))
        return try await start(order, in: config.spec.labels?[StackLabel.namespace], request)
    }

    private func start(
        _ order: OperationOrder, in stack: String?, _ request: Request, fingerprint: String? = nil,
        hiding sources: [StoredSource] = []
    ) async throws -> Response {
        let operation = StackOperation(
            id: Hexadecimal.encode(SecureRandom.bytes(12)), action: order.action, stack: stack,
            caller: request.principal, startedAt: source.now(), fingerprint: fingerprint)
        let task: Task<JSONValue, Never> = try runner.start(operation, order, hiding: sources)
        guard order.action == .check || order.action == .templates else {
            return try .report(operation.details, .accepted)
        }
        let report: JSONValue = await task.value
        if let error = report["Error"]?.text { throw APIError(.unprocessableEntity, error) }
        return try .report(report["Templates"] ?? report)
    }

    private func operation(_ request: Request) throws(SwarmError) -> StackOperation {
        let id: String = request.capture("id")
        guard let found = runner.table[id], request.principal.covers(stack: found.stack) else {
            throw SwarmError(.notFound, "operation \(id) not found: a manager knows only its own, until it restarts")
        }
        return found
    }
}

extension Request {
    /// The stack that the path names, which need not exist. Throws if it is outside the caller's limit.
    func ownStack() throws(APIError) -> String {
        let name: String = capture("name")
        RequestNotes.note("stack", name: name, labels: [StackLabel.namespace: name])
        try requireOwnership(of: [StackLabel.namespace: name], to: "manage stack \(name)")
        return name
    }
}
