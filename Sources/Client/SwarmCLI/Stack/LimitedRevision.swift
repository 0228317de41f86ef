import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// A revision is a config, whose content admission has never seen. If a limited caller wrote it, it is judged as that
/// caller's, also when another caller rolls back. No write checks this, so it uses a route that release 0.5 has too.
enum LimitedRevision {
    static func check(_ record: RevisionRecord, of stack: String, _ intent: StackIntent, _ client: EngineClient)
        async throws
    {
        guard record.config.spec.labels?[DeploymentReview.limitedLabel] != nil else { return }
        let request = RehearsalRequest(
            specs: intent.specs, plan: intent.plan, over: intent.snapshot.state, awaitsAll: false)
        let answer = try await client.post("/swarmd/admission/review", ["stack": stack], body: request.writes)
        var errors: [String] = try JSONValue(parsing: answer)["Errors"]?.elements.compactMap(\.text) ?? []
        if intent.specs.namespace != stack { errors.append("it describes another stack") }
        guard !errors.isEmpty else { return }
        let reason =
            "revision \(record.revision.number) was written with rights limited to stack \(stack) and exceeds them:"
        throw CommandFailure(([reason] + errors + ["Nothing was changed."]).joined(separator: "\n"))
    }
}
