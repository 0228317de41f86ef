import APITypes
import Compose
import LogDrivers
import SwarmClient
import SwarmCore
import SwarmModel

/// Finds what a deployment would run into, before anything is changed.
enum StackPreflight {
    static let safeFlag: Flag = Flag(
        "safe", .bool, "Change nothing unless a rehearsal finds no harm to working services and their data")

    /// Fails if the deployment must not begin. A deployment's harm is printed here, and a plan's by its caller.
    ///
    /// - Returns: nil if there is nothing to change.
    @discardableResult
    static func run(_ intent: StackIntent, _ invocation: Invocation) async throws -> Rehearsal? {
        let isPlan: Bool = Self.isPlan(invocation)
        let policyWarnings: [String] = try await check(intent, invocation)
        let rehearsal: Rehearsal? = await rehearse(intent, invocation)
        let (report, console): (RehearsalReport?, Console) = (rehearsal?.report, invocation.console)
        // The writes of a deployment return their own warnings.
        let shown: [RehearsalReport.Finding] = (report?.findings ?? []).filter {
            isPlan || $0.severity == .harm || $0.kind == .prune || $0.severity == .warning && $0.kind != .write
        }
        for finding in shown where !isPlan { console.complain(RehearsalText.line(finding)) }
        console.omit(shown.map(\.text))
        if report.map({ $0.incomplete != nil && $0.findings.isEmpty }) ?? true {
            let nodes: [Node] = try await invocation.client.nodes()
            for warning in PlacementCheck.warnings(intent.specs, nodes: nodes) { console.complain(warning) }
            for warning in policyWarnings where isPlan { console.complain(warning) }
        }
        guard !isPlan else { return rehearsal }
        // A removal that fails at the end is no reason to hold back the services.
        if let refusals = report?.findings(.refusal).filter({ $0.kind != .prune }), !refusals.isEmpty {
            throw CommandFailure(
                StackAccount().words(intent.specs.namespace, refusals.map(\.text).joined(separator: "\n")))
        }
        try requireSafety(of: rehearsal, invocation)
        try DataPreflight.requireConsent(to: report?.dataHarms(ofChanging: riskySpecs(intent)) ?? [], invocation)
        return rehearsal
    }

    private static func riskySpecs(_ intent: StackIntent) -> [ServiceSpec] {
        let specs: [ServiceSpec] = intent.snapshot.state.services.map(\.spec)
        let deployed: [String: ServiceSpec] = Dictionary(specs.map { ($0.name, $0) }) { first, _ in first }
        return intent.plan.services.values.filter { $0.mayHarmData(after: deployed[$0.name]) }
    }

    /// A complete rehearsal has judged the writes together. One by one, a volume that changes hands looks abandoned.
    static func consent(for intent: StackIntent, _ invocation: Invocation) -> Query {
        let isJudged: Bool = intent.rehearsal?.report.map { $0.incomplete == nil } ?? false
        return isJudged && !invocation.isOn(DataPreflight.flag.name) ? [:] : DataPreflight.query(invocation)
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

    private static func rehearse(_ intent: StackIntent, _ invocation: Invocation) async -> Rehearsal? {
        guard !intent.plan.isEmpty else { return nil }
        let request: RehearsalRequest = RehearsalRequest(
            specs: intent.specs, plan: intent.plan, over: intent.snapshot.state,
            awaitsAll: StackDeployment.asksToWait(invocation))
        let rehearsal: Rehearsal = await Rehearsal(request, invocation.client)
        guard intent.skipsCanaries, var report = rehearsal.report else { return rehearsal }
        // The rehearsal stops at a canary's step, which this deployment skips.
        report.findings.removeAll { finding in
            finding.severity == .warning && finding.kind == .waiting
                && finding.services.contains { intent.plan.services[$0]?.options.canarySteps.isEmpty == false }
        }
        return .played(report)
    }

    /// Makes the checks that a rehearsal cannot: they need the stack file or a registry, or write an audit record.
    ///
    /// - Returns: the admission policy's warnings, which a rehearsal has too.
    private static func check(_ intent: StackIntent, _ invocation: Invocation) async throws -> [String] {
        for warning in await EditWarnings.lines(intent, invocation) {
            invocation.console.complain(warning)
        }
        var errors = CreationCheck.errors(intent.specs, intent.plan, over: intent.snapshot.state)
        let admission = try await StackAdmission.verdict(intent, invocation.client)
        for notice in admission.notices { invocation.console.complain(notice) }
        errors += admission.errors
        errors += try await StackJobReview.errors(intent, invocation.client)
        if errors.isEmpty {
            errors = try await StackImageReview.errors(
                DeploymentReview(intent.specs, intent.plan).services ?? [], logins: intent.logins, invocation)
        }
        let logWarnings = intent.specs.services.compactMap { logWarning(for: $0.spec) }
        guard !errors.isEmpty || !logWarnings.isEmpty else { return admission.warnings }
        // Docker Engine has drivers that swarmd lacks, and decides for itself.
        guard try await invocation.client.isSwarmd() else { return [] }
        for warning in logWarnings { invocation.console.complain(warning) }
        guard !errors.isEmpty else { return admission.warnings }
        for warning in admission.warnings { invocation.console.complain(warning) }
        throw CommandFailure((errors + ["Nothing was changed."]).joined(separator: "\n"))
    }

    private static func logWarning(for spec: ServiceSpec) -> String? {
        guard let logging = spec.taskTemplate.logDriver, let name = logging.name, !["", "none"].contains(name),
            let driver = LogDriver(name: name)
        else { return nil }
        do throws(SwarmError) {
            _ = try LogOptionCheck.check(driver: name, options: logging.options ?? [:])
            _ = try LogRetention(driver: driver, options: logging.options ?? [:])
            return nil
        } catch {
            return "service \(spec.name): its tasks cannot start with these log options: \(error.message)"
        }
    }
}
