import Admission
import EngineHTTP
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The routes under `/swarmd/policies`, and the dry run of admission.
struct PolicyRoutes: Sendable {
    /// The most violations that the answer to a change lists.
    private static let maximumWarnings = 200

    let node: any ControlPlane

    func add(to router: inout Router) {
        router.on(.GET, "/swarmd/policies", access: .viewer, stacks: .filtered) { request in
            let store = try await node.read()
            let own = request.principal.stacks?.map { PolicyReport(name: $0, in: store) }
            return try EngineRoutes.json(own ?? PolicyReport.all(in: store))
        }
        router.on(.GET, "/swarmd/policies/{name}", access: .viewer, stacks: .filtered) { request in
            let name = request.capture("name")
            guard request.principal.covers(stack: name) else { throw SwarmError(.notFound, "policy \(name) not found") }
            try StackPolicy.validate(name: name)
            return try EngineRoutes.json(PolicyReport(name: name, in: try await node.read()))
        }
        router.on(.POST, "/swarmd/policies/{name}", access: .admin) { try await set($0) }
        router.on(.DELETE, "/swarmd/policies/{name}", access: .admin) { request in
            let name = request.capture("name")
            guard let stored = Self.resource(name, in: try await node.read()) else {
                throw SwarmError(.notFound, "policy \(name) not found")
            }
            try Self.require(stored.version.index, request)
            _ = try await node.submit(.resource(.remove(kind: StackPolicy.kind, id: stored.id)), as: request.principal)
            return try await violations(after: name)
        }
        router.on(.POST, "/swarmd/admission/review", access: .deployer, stacks: .filtered) { try await review($0) }
    }

    /// Creates or replaces a policy. With `version`, that must be the stored one's, or 0 if there is none.
    private func set(_ request: Request) async throws -> Response {
        let name = request.capture("name")
        try StackPolicy.validate(name: name)
        let spec = try CustomResourceSpec(
            name: name, try await request.decode(PolicyBody.self, ownFields: ["NanoCPUs"]).policy)
        let stored = Self.resource(name, in: try await node.read())
        let version = stored?.version.index ?? 0
        try Self.require(version, request)
        let change: ResourceRequest = stored.map { .update(id: $0.id, version: version, spec) } ?? .create(spec)
        _ = try await node.submit(.resource(change), as: request.principal)
        return try await violations(after: name)
    }

    private static func require(_ version: UInt64, _ request: Request) throws {
        guard request.value("version") != nil, try request.requiredVersion("policy") != version else { return }
        let name: String = request.capture("name")
        throw SwarmError(.conflict, "policy \(name) was changed by somebody else: check it and try again")
    }

    /// The violations of the services that a changed policy applies to.
    private func violations(after name: String) async throws -> Response {
        // The change is committed, so a failed read must not fail the request.
        let store = await EngineRoutes(node: node).current()
        let reports =
            name == StackPolicy.defaultName ? PolicyReport.all(in: store) : [PolicyReport(name: name, in: store)]
        let lines = reports.flatMap(\.violations)
        let rest = lines.count - Self.maximumWarnings
        let more = rest > 0 ? ["and \(rest) more: see `swarmctl policy inspect`"] : []
        return try EngineRoutes.json(["Warnings": Array(lines.prefix(Self.maximumWarnings)) + more])
    }

    /// With `stack`, the objects are judged as those of a deployer who is limited to that stack. `kept` names
    /// the deployment's stack, to get `Notices`.
    private func review(_ request: Request) async throws -> Response {
        var principal = request.principal
        if let stack = request.value("stack") {
            if principal.covers(stack: stack) { principal.stacks = [stack] }
            principal.role = min(principal.role, .deployer)
        }
        var review = try await request.decode(DeploymentReview.self)
        review.services = review.services?.map(PredefinedNetwork.naming)
        let store = try await node.read()
        let verdicts = review.verdicts(in: store, for: principal)
        RequestNotes.note("admission", refusing: review, verdicts.compactMap(\.summary))
        let unknown: [String] = RuntimeCheck(store: store).refusals(of: review.services ?? [])
        return try EngineRoutes.json([
            "Errors": verdicts.compactMap { $0.error?.message } + unknown, "Warnings": verdicts.flatMap(\.warningLines),
            "Notices": request.value("kept").map { Self.notices(ofStack: $0, beside: review, store, principal) } ?? [],
        ])
    }

    private static func notices(
        ofStack name: String, beside review: DeploymentReview, _ store: ObjectStore, _ principal: Principal
    ) -> [String] {
        let all: Set<String> = Set(store.services.sorted.map(\.spec.name))
        guard
            let stack = PlannedStack(
                name, inFiles: all, written: review.services ?? [], removed: [], in: store, for: principal)
        else { return [] }
        let pending: [String] = PendingChange.warning(Exemptions(store, for: principal).changes()).map { [$0] } ?? []
        return KeptServices(stack, in: store).identityWarnings.map(\.sentence) + pending
    }

    private static func resource(_ name: String, in store: ObjectStore) -> CustomResource? {
        store.resource(ofKind: StackPolicy.kind, named: name).flatMap { $0.spec.name == name ? $0 : nil }
    }
}

/// A policy as a client sends it. An unknown field is refused: a misspelled one would leave a stack unprotected.
private struct PolicyBody: Decodable {
    let policy: StackPolicy

    init(from decoder: any Decoder) throws {
        let known = StackPolicy.CodingKeys.allCases.map(\.rawValue)
        let fields = try [String: WellFormed](from: decoder).keys.sorted()
        if let field = fields.first(where: { !known.contains($0) }) {
            let shown = String(field.prefix(64)).debugDescription
            throw SwarmError(
                .invalidArgument, "invalid policy: unknown field \(shown): use \(known.joined(separator: ", "))")
        }
        policy = try StackPolicy(from: decoder)
    }
}
