import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// What a deployment is to do, found out without changing anything.
struct StackIntent {
    /// With secrets and configs under their objects' names and images as they are to be sent.
    var specs: StackSpecs
    var snapshot: StackSnapshot
    var plan: StackPlan
    /// What `stack history` says it came from.
    var origin: String
    /// A rollback does not wait for the steps of a canary.
    var skipsCanaries = false
    /// The secret with the files that it came from. It has no data if it exists already.
    var source: SecretSpec?
    /// Nil until the preflight has run.
    var rehearsal: Rehearsal?
    /// What the relative mounts become.
    var projectMounts: [MountPlacement.Choice] = []
    /// The registry logins to send, by the services' names.
    var logins: [String: String] = [:]
    /// What the files ask for and the deployment cannot bring about, such as `network shop_default`.
    var shortfalls: [String] = []

    static let flags: [Flag] = [
        Flag(
            "resolve-image", resolution,
            "Query the registry to resolve image digest and supported platforms (\"always\", \"changed\", \"never\")",
            default: "\"always\""),
        Flag("with-registry-auth", .bool, "Send registry authentication details to Swarm agents"),
        Flag("prune", .bool, "Remove objects that are no longer in the stack files"),
        Flag("apply-all-keys", .bool, "Apply all keys to services deployed without them, even if those stop working"),
        StackBuilds.flag,
    ]

    private static let resolution = FlagKind("string") { text throws(SwarmError) in
        guard ["always", "changed", "never"].contains(text) else {
            throw SwarmError(.invalidArgument, "Invalid option \(text) for flag --resolve-image")
        }
    }

    /// What deploying the flags' files would do.
    static func deploying(_ invocation: Invocation) async throws -> StackIntent {
        let source: StackSource.Translated = try await StackSource.translated(invocation)
        let (project, stack): (Project, String) = (source.project, source.name)
        var specs: StackSpecs = source.specs
        try await StackBuilds.run(source.builds, for: &specs, invocation)
        // Git answers while the manager does.
        let (namespace, client): (String, EngineClient) = (specs.namespace, invocation.client)
        async let reading: StackSnapshot = StackSnapshot.read(namespace, client)
        let checkout: MountedCheckout? = try StackProjectFiles.checkout(of: source, specs, invocation)
        let snapshot = try await reading
        let choices = try await StackProjectFiles.follow(checkout, &specs, snapshot.state, invocation)
        let same = try await SecretComparison.same(specs, snapshot.state, invocation)
        var resolved = StackVersions.resolve(specs, over: snapshot.state, sameSecrets: same)
        snapshot.revisions.last?.revision.clearRemovedPlatforms(in: &resolved)
        try await StackExternals.check(resolved, snapshot.state, invocation.client)
        let (needs, outdated) = try await StackImages.pin(&resolved, over: snapshot.state, invocation)
        try await StackRenames.mark(&resolved, over: snapshot.state, invocation)
        keepProtections(in: &resolved, over: snapshot, isRevision: false, invocation)
        var intent = make(
            resolved, snapshot, prune: invocation.isOn("prune") ? .everything : .nothing, origin: "deploy")
        try RevisionConfig.require(base: invocation.hosted?.order.base, of: stack, in: snapshot.state)
        intent.projectMounts = choices
        intent.shortfalls = outdated.map { "the image of service \($0)" }
        intent.source = try await invocation.hosted?.sourceSecret(of: project, snapshot, invocation)
        intent.logins = try await StackLogins.choose(for: intent, needs: needs, invocation)
        intent.shortfalls += await EditWarnings.report(on: intent, invocation)
        intent.rehearsal = try await StackPreflight.run(intent, invocation)
        try StackPreflight.requireSurvival(of: source.restricted, in: intent.rehearsal, invocation)
        return intent
    }

    static func keepProtections(
        in specs: inout StackSpecs, over snapshot: StackSnapshot, isRevision: Bool, _ invocation: Invocation
    ) {
        let last: Revision? = snapshot.revisions.last { $0.origin == "deploy" }?.revision
        for notice in specs.keepProtections(of: snapshot.state.services, after: last, isRevision: isRevision) {
            invocation.console.complain(notice.printable)
        }
    }

    static func make(
        _ specs: StackSpecs, _ snapshot: StackSnapshot, prune: StackPlan.Prune, origin: String
    ) -> StackIntent {
        let needs = StackNeeds(services: [], tasks: [], revisions: snapshot.revisions.map(\.revision))
        let restored = snapshot.revisions.last.flatMap { $0.origin.hasPrefix("rollback") ? $0.revision : nil }
        let jobs = AwaitedJobs(of: specs, over: snapshot.state, isRollback: origin != "deploy", after: restored)
        let plan = StackPlan(specs, over: snapshot.state, prune: prune, needs: needs, jobs: jobs)
        return StackIntent(specs: specs, snapshot: snapshot, plan: plan, origin: origin)
    }

    static func requireManager(_ invocation: Invocation) async throws {
        guard try await invocation.client.info().swarm?.controlAvailable != true else { return }
        throw CommandFailure(
            "this node is not a swarm manager. Use \"swarmctl swarm init\" or \"swarmctl swarm join\" to connect this "
                + "node to swarm and try again")
    }

    func json(_ invocation: Invocation) throws -> JSONValue {
        var json = try JSONValue(encoding: PlanValues.shown(plan, invocation))
        var played: RehearsalReport? = rehearsal?.report
        if let mounts = played?.mounts.take(), !mounts.isEmpty { json["Mounts"] = try JSONValue(encoding: mounts) }
        if !projectMounts.isEmpty { json["ProjectMounts"] = try JSONValue(encoding: projectMounts) }
        if let played, !plan.isEmpty || !played.findings.isEmpty { json["Rehearsal"] = try JSONValue(encoding: played) }
        return json
    }

    /// Prints the plan. Fails with status 2, and no words, when it has anything to do.
    func show(_ invocation: Invocation) async throws {
        let isJSON: Bool = invocation.flag("format") == "json"
        // Scripts read the standard output as the list of changes.
        var remarks: [String] = []
        if isJSON {
            invocation.console.print(try json(invocation).compact)
        } else {
            invocation.console.write(PlanValues.shown(plan, invocation).lines.printableLines)
            if plan.isEmpty { invocation.console.print("Nothing to change in stack \(plan.stack).") }
            remarks = RehearsalText.table(rehearsal?.report?.mounts ?? [])
        }
        switch rehearsal {
        case .played(let played) where isJSON || plan.isEmpty:
            remarks += RehearsalText.findings(of: played, [.refusal, .harm, .warning])
        case .played(let played): remarks += RehearsalText.lines(of: played)
        case .unavailable(let reason) where !plan.isEmpty:
            remarks.append("The plan was not rehearsed: \(reason.printable)")
        default: break
        }
        for line in remarks { invocation.console.complain(line) }
        guard !plan.isEmpty else { return }
        try StackPreflight.requireSafety(of: rehearsal, invocation)
        throw CommandFailure("", status: StackStatus.changes)
    }

    static let formatFlag = Flag(
        "format",
        FlagKind("string") { text throws(SwarmError) in
            guard ["json", "text"].contains(text) else {
                throw SwarmError(.invalidArgument, "a plan is printed as \"text\" or \"json\"")
            }
        }, "Print the plan as \"text\" or \"json\"", default: "\"text\"")
}

/// How `stack` verbs end when not with success; 1 is what the engine or the file refused.
enum StackStatus {
    /// `stack plan`: there is something to do.
    static let changes: Int32 = 2
    /// Everything was asked for, and a service did not become what was asked.
    static let unsettled: Int32 = 3
    /// `--timeout` was over.
    static let timedOut: Int32 = 4
    /// Ctrl-C ended a wait.
    static let interrupted: Int32 = 130
}
