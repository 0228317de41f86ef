import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// What came of asking a manager to play a change on a copy of its store.
enum Rehearsal {
    case played(RehearsalReport)
    case unavailable(reason: String)

    static let dryRunFlag: Flag = Flag("dry-run", .bool, "Only show what the change would do to services and data")

    init(_ request: RehearsalRequest, _ client: EngineClient) async {
        do throws(SwarmError) { self = .played(try await Self.report(on: request, client)) } catch {
            self = .unavailable(reason: error.description)
        }
    }

    var report: RehearsalReport? {
        guard case .played(let report) = self else { return nil }
        return report
    }

    /// Prints the report as a command's output, and fails if a write would be refused.
    static func dryRun(
        _ steps: [RehearsalRequest.Step], logins: [String: String] = [:], _ invocation: Invocation
    ) async throws {
        let report: RehearsalReport = try await Self.report(
            on: RehearsalRequest(steps, logins: logins), invocation.client)
        for line in RehearsalText.lines(of: report) { invocation.console.print(line) }
        guard report.findings(.refusal).isEmpty else { throw CommandFailure("the change would be refused") }
    }

    /// Plays the death of a node.
    static func report(without node: String, _ client: EngineClient) async throws(SwarmError) -> RehearsalReport {
        try await client.get(RehearsalRequest.route, ["without": node])
    }

    private static func report(
        on request: RehearsalRequest, _ client: EngineClient
    ) async throws(SwarmError) -> RehearsalReport {
        try EngineClient.decode(await client.post(RehearsalRequest.route, body: request))
    }
}
