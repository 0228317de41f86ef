import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Asks a manager what a deployment would run into, before anything is changed.
enum StackPreflight {
    static let safeFlag: Flag = Flag(
        "safe", .bool, "Change nothing unless a rehearsal finds no harm to working services and their data")
    static let imageFlag: Flag = Flag("no-image-check", .bool, "Roll back even if an image seems to be gone")

    /// Fails if the deployment must not begin. A deployment's harm is printed here, and a plan's by its caller.
    static func run(_ intent: StackIntent, _ invocation: Invocation, isRollback: Bool = false) async throws -> Rehearsal
    {
        let isPlan: Bool = Self.isPlan(invocation)
        var request = RehearsalRequest(
            specs: intent.specs, plan: intent.plan, over: intent.snapshot.state,
            awaitsAll: StackDeployment.asksToWait(invocation))
        request.logins = intent.logins
        request.stack?.skipsCanaries = intent.skipsCanaries
        request.stack?.checksImages = isRollback && !invocation.isOn(imageFlag.name)
        request.stack?.listsMounts = isPlan
        let rehearsal: Rehearsal = await Rehearsal(request, invocation.client)
        let report: RehearsalReport? = rehearsal.report
        if request.stack?.checksImages == true, report?.mounts == nil, !intent.plan.touchedServices.isEmpty {
            invocation.console.complain("did not check that the images still exist: this daemon cannot do that")
        }
        // The writes of a deployment return their own warnings.
        for finding in report?.findings ?? []
        where !isPlan && finding.severity != .note && finding.kind != .write {
            invocation.console.complain(RehearsalText.line(finding))
        }
        // A plan shows a conflict with its changes. A removal that fails at the end does not hold back the services.
        let refusals: [RehearsalReport.Finding] = (report?.findings(.refusal) ?? []).filter { $0.kind != .prune }
        var errors: [String] = SidecarTransition.errors(intent.specs, over: intent.snapshot.state)
        // Docker Engine has no sidecars, and ignores their key.
        if !errors.isEmpty, try await !invocation.client.isSwarmd() { errors = [] }
        if !errors.isEmpty || refusals.contains(where: { $0.isFault || !isPlan }) {
            throw CommandFailure((errors + refusals.map(\.text) + ["Nothing was changed."]).joined(separator: "\n"))
        }
        guard !isPlan, !intent.plan.isEmpty else { return rehearsal }
        try requireSafety(of: rehearsal, invocation)
        try DataPreflight.requireConsent(to: report?.dataHarms(ofChanging: riskySpecs(intent)) ?? [], invocation)
        return rehearsal
    }

    private static func riskySpecs(_ intent: StackIntent) -> [ServiceSpec] {
        let deployed: [String: Service] = intent.snapshot.state.servicesByName
        return intent.plan.services.values.filter { $0.mayHarmData(after: deployed[$0.name]?.spec) }
    }

    /// A complete rehearsal has judged the writes together. One by one, a volume that changes hands looks abandoned.
    static func consent(for intent: StackIntent, _ invocation: Invocation) -> Query {
        guard let report = intent.rehearsal?.report, report.incomplete == nil else {
            return DataPreflight.query(invocation)
        }
        // A manager of release 0.5 lists no mounts, and would warn of the parameter.
        let told: Query = report.mounts == nil ? [:] : [RehearsalRequest.rehearsedParameter: "true"]
        return invocation.isOn(DataPreflight.flag.name) ? DataPreflight.query(invocation, adding: told) : told
    }

    /// Fails if one of these services, which ran without one of its keys, would not come back with that key.
    static func requireSurvival(
        of services: [String], in rehearsal: Rehearsal?, _ invocation: Invocation
    ) throws(CommandFailure) {
        let lasting: [RehearsalReport.Kind] = [.pending, .waiting, .dataLoss]
        let harmed: [String] = (rehearsal?.report?.findings(.harm) ?? []).filter { lasting.contains($0.kind) }
            .flatMap(\.services)
        guard !isPlan(invocation), let name = services.first(where: harmed.contains) else { return }
        throw CommandFailure(
            "service \(name) is deployed without one of its keys, and would stop working with it\n"
                + "Nothing was changed. Remove the cause above or the key, or accept that with --apply-all-keys.")
    }

    static func isPlan(_ invocation: Invocation) -> Bool {
        invocation.isOn("dry-run") || invocation.path.hasSuffix(" plan")
    }

    /// Fails if `--safe` is set and the rehearsal does not show that the deployment is safe.
    static func requireSafety(of rehearsal: Rehearsal?, _ invocation: Invocation) throws(CommandFailure) {
        guard invocation.isOn(safeFlag.name), let rehearsal, rehearsal.report?.isSafe != true else { return }
        let reason: String =
            switch rehearsal {
            case .unavailable(let reason): "it was not rehearsed: \(reason)"
            case .played(let report) where !report.findings(.refusal).isEmpty: "it would be refused"
            case .played(let report) where !report.findings(.harm).isEmpty:
                "it would harm a working service or its data"
            case .played(let report): "its rehearsal is incomplete: \(report.incomplete ?? "")"
            }
        throw CommandFailure(
            "--safe stops the deployment, because \(reason.printable)\n"
                + "Nothing was changed. Remove the cause, or accept the risk and leave out --safe.")
    }
}
