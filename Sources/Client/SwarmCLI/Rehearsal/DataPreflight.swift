package import APITypes
import SwarmClient
import SwarmCore
package import SwarmModel

/// Stops a command whose rehearsal finds harm to data, unless the user has accepted that.
enum DataPreflight {
    static let flag: Flag = Flag(DataConsent.flag, .bool, "Go on even if tasks would start without their data")

    /// Rehearses the updates that can harm data, all before the first one is sent.
    static func run(_ updates: [(old: ServiceSpec, new: ServiceSpec)], _ invocation: Invocation) async throws {
        let risky: [ServiceSpec] = updates.filter { $0.new.mayHarmData(after: $0.old) }.map(\.new)
        try await run(risky.map { .service(spec: $0) }, of: risky, invocation)
    }

    static func run(rollingBack service: Service, _ invocation: Invocation) async throws {
        guard let previous = service.previousSpec, previous.mayHarmData(after: service.spec) else { return }
        try await run([.rollBackService(name: service.spec.name)], of: [previous], invocation)
    }

    private static func run(_ steps: [RehearsalRequest.Step], of risky: [ServiceSpec], _ invocation: Invocation)
        async throws
    {
        guard !steps.isEmpty, !invocation.isOn(flag.name) else { return }
        let report: RehearsalReport? = await Rehearsal(RehearsalRequest(steps), invocation.client).report
        let found: [RehearsalReport.Finding] = report?.dataHarms(ofChanging: risky) ?? []
        for finding in found { invocation.console.complain(RehearsalText.line(finding)) }
        try requireConsent(to: found, invocation)
    }

    static func requireConsent(to harms: [RehearsalReport.Finding], _ invocation: Invocation) throws(CommandFailure) {
        guard !harms.isEmpty, !invocation.isOn(flag.name) else { return }
        let names: [String] = Set(harms.flatMap(\.services)).sorted()
        // Pipelines look for the last line.
        throw CommandFailure(
            "this would harm the data of \(names.joined(separator: ", ").printable). Remove the cause above, or "
                + "accept it with --\(flag.name).\nNothing was changed.")
    }

    /// Lets the manager check the write itself, since a rehearsal can be incomplete or out of date.
    static func query(_ invocation: Invocation, adding others: Query = [:]) -> Query {
        var query: Query = others
        query.append(DataConsent.parameter, (invocation.isOn(flag.name) ? DataConsent.accept : .refuse).rawValue)
        return query
    }

    /// Most changes cannot harm data, and need no such check.
    static func query(
        _ invocation: Invocation, for new: ServiceSpec?, after old: ServiceSpec?, adding others: Query = [:]
    )
        -> Query
    {
        new?.mayHarmData(after: old) == true ? query(invocation, adding: others) : others
    }
}

extension RehearsalReport {
    /// The findings that need consent. `risky` has the specs for which `mayHarmData` holds.
    ///
    /// A manager of release 0.5 marks none, and also counts tasks that share uploads, and each update of a cache.
    package func dataHarms(ofChanging risky: [ServiceSpec]) -> [Finding] {
        findings(.harm).filter { finding in
            if let needsConsent = finding.needsConsent { return needsConsent }
            guard finding.kind == .dataLoss || finding.kind == .secondWriter else { return false }
            let specs: [ServiceSpec] = risky.filter { finding.services.contains($0.name) }
            return specs.contains {
                finding.kind == .dataLoss || Database(serverOf: $0.taskTemplate.containerSpec) != nil
            }
        }
    }
}
