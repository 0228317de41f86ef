import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Asks the daemon whether admission would accept a deployment, before anything is changed.
enum StackAdmission {
    static func verdict(
        _ intent: StackIntent, _ client: EngineClient
    ) async throws -> (errors: [String], warnings: [String], notices: [String]) {
        let answer: JSONValue
        let hasNotices: Bool = intent.specs.services.contains {
            $0.spec.options.containerIdentity || !$0.spec.options.failover.isEmpty
        }
        do throws(SwarmError) {
            answer = try await review(
                intent, hasNotices ? ["kept": intent.specs.namespace] : [:], client, always: hasNotices)
        } catch {
            // Docker Engine lacks the route, and a viewer may plan. The leader decides in any case.
            guard error.code == .unavailable else { return ([], [], []) }
            throw error
        }
        return (texts(answer["Errors"]), texts(answer["Warnings"]), texts(answer["Notices"]))
    }

    /// A revision is a config, whose content admission has never seen. If a limited caller wrote it, it is judged as
    /// that caller's, also when another caller rolls back.
    static func checkRevision(
        _ record: RevisionRecord, of stack: String, _ intent: StackIntent, _ client: EngineClient
    ) async throws {
        guard record.config.spec.labels?[DeploymentReview.limitedLabel] != nil else { return }
        var errors = texts(try await review(intent, ["stack": stack], client)["Errors"])
        if intent.specs.namespace != stack { errors.append("it describes another stack") }
        guard !errors.isEmpty else { return }
        let reason =
            "revision \(record.revision.number) was written with rights limited to stack \(stack) and exceeds them:"
        throw CommandFailure(([reason] + errors + ["Nothing was changed."]).joined(separator: "\n"))
    }

    private static func review(
        _ intent: StackIntent, _ query: Query, _ client: EngineClient, always: Bool = false
    ) async throws(SwarmError) -> JSONValue {
        let review = DeploymentReview(intent.specs, intent.plan)
        guard always || !review.isEmpty else { return .null }
        return try JSONValue(parsing: try await client.post("/swarmd/admission/review", query, body: review))
    }

    private static func texts(_ list: JSONValue?) -> [String] { list?.elements.compactMap(\.text) ?? [] }
}

extension DeploymentReview {
    /// The objects that a plan creates or updates, without the data of secrets and configs.
    init(_ specs: StackSpecs, _ plan: StackPlan) {
        func names(_ kind: StackPlan.Kind) -> Set<String> {
            let changes = plan.changes.filter { $0.kind == kind && $0.action != .keep && $0.action != .remove }
            return Set(changes.map { $0.object ?? $0.name })
        }
        let (networkNames, secretNames, configNames) = (names(.network), names(.secret), names(.config))
        self.init()
        networks = specs.networks.filter { networkNames.contains($0.name) }
        secrets = specs.secrets.filter { secretNames.contains($0.name) }.map { .init(name: $0.name, labels: $0.labels) }
        configs = specs.configs.filter { configNames.contains($0.name) }.map { .init(name: $0.name, labels: $0.labels) }
        services = names(.service).sorted().compactMap { plan.services[$0] }
    }

    fileprivate var isEmpty: Bool {
        (networks ?? []).isEmpty && (secrets ?? []).isEmpty && (configs ?? []).isEmpty && (services ?? []).isEmpty
    }
}
