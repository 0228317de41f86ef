import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl service history` and `promote`, and the requests under `/swarmd/services/`.
enum RolloutVerbs {
    static let history: Command = Command(
        "history", "List the revisions of a service", usage: "[OPTIONS] SERVICE", arguments: .exactly(1),
        flags: [ListFlags.format, ListFlags.noTruncation, Flag("quiet", short: "q", .bool, "Only display revisions")]
    ) { invocation in
        let (client, format): (EngineClient, String?) = (invocation.client, invocation.flag("format"))
        let service: Service = try await client.service(invocation.arguments[0])
        let revisions: [ServiceRevision] = try await client.get(path(service, "history"))
        let isTable: Bool = format == nil || format == "table"
        let listing: Listing = RevisionListing.listing(
            revisions, now: now, truncates: isTable && !invocation.isOn("no-trunc"))
        invocation.console.write(try listing.render(format: format, quiet: invocation.isOn("quiet")))
        guard isTable, !invocation.isOn("quiet") else { return }
        let lines: [String] = try await description(of: service, client)
        if !lines.isEmpty { invocation.console.print("\n" + lines.joined(separator: "\n")) }
    }

    static let promote: Command = Command(
        "promote", "Advance the canary of a service by one step", usage: "[OPTIONS] SERVICE", arguments: .exactly(1),
        flags: [Flag("all", .bool, "Skip the remaining steps")]
    ) { invocation in
        let client: EngineClient = invocation.client
        let service: Service = try await client.service(invocation.arguments[0])
        // The counts start again with the next share.
        let before: CanaryReport? = try await report(on: service, client)?.canary
        let answer: [UInt8] = try await client.bytes(
            .post, path(service, "promote"), invocation.isOn("all") ? ["all": "true"] : [:])
        for warning in try EngineClient.warnings(in: answer) { invocation.console.complain(warning) }
        if let before {
            invocation.console.print("Measured at \(before.share): \(RolloutDescription.measured(before))")
        }
        let status: UpdateStatus? = try await client.service(service.id).updateStatus
        invocation.console.print("\(service.spec.name): \(status?.message ?? "promoted")")
    }

    /// Returns the daemon's warnings.
    static func rollBack(_ service: Service, to revision: UInt64, _ invocation: Invocation) async throws -> [String] {
        let query: Query = DataPreflight.query(invocation, adding: ["to": String(revision)])
        let answer: [UInt8] = try await invocation.client.bytes(.post, path(service, "rollback"), query)
        return try EngineClient.warnings(in: answer)
    }

    /// Skips the steps of a canary that an update of `old` has just started. One that ran before is left alone.
    /// Returns the daemon's warnings.
    static func skipNewCanary(after old: Service, _ client: EngineClient) async throws(SwarmError) -> [String] {
        try await skipCanary(of: old.id, client) {
            $0.containerSpec?.canonical != old.spec.taskTemplate.containerSpec?.canonical
        }
    }

    /// Skips the steps of the service's canary if its task template meets the condition.
    static func skipCanary(
        of id: ObjectID, _ client: EngineClient, where condition: (TaskSpec) -> Bool
    ) async throws(SwarmError) -> [String] {
        let service: Service = try await client.service(id)
        guard !service.spec.options.canarySteps.isEmpty, service.updateStatus?.describesCanary == true,
            condition(service.spec.taskTemplate)
        else { return [] }
        return try EngineClient.warnings(in: try await client.bytes(.post, path(service, "promote"), ["all": "true"]))
    }

    /// The lines about a canary and about injected faults; none if the service has neither.
    static func description(of service: Service, _ client: EngineClient) async throws -> [String] {
        try await report(on: service, client).map { RolloutDescription.lines($0, now: now) } ?? []
    }

    /// Nil if the service has nothing to report, or the daemon has no such route.
    private static func report(on service: Service, _ client: EngineClient) async throws -> RolloutReport? {
        guard service.spec.options.labels != nil || service.updateStatus?.describesCanary == true else { return nil }
        do throws(SwarmError) { return try await client.get(path(service, "rollout"), as: RolloutReport.self) } catch {
            guard error.code == .notFound else { throw error }
            return nil
        }
    }

    static func path(_ service: Service, _ name: String) -> String { "/swarmd/services/\(service.id)/\(name)" }
    private static var now: Timestamp { Timestamp(nanoseconds: WallClock.nanoseconds) }
}
