import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl stack history`, `diff` and `rollback`.
extension StackVerbs {
    static let history = Command(
        "history", "List the stored revisions of a stack", usage: "[OPTIONS] STACK",
        arguments: .exactly(1),
        flags: [ListFlags.format, ListFlags.quiet]
    ) { invocation in
        let records = try await revisions(invocation.arguments[0], invocation)
        let outcomes: OutcomeHistory = await OutcomeKeeping.observe(records, invocation.client)
        if let newest = records.last {
            await OutcomeKeeping.keep(outcomes[newest.revision.number], in: newest.config, invocation.client)
        }
        let listing = historyListing(records, outcomes, now: Timestamp(nanoseconds: WallClock.nanoseconds))
        invocation.console.write(
            try listing.render(format: invocation.flag("format"), quiet: invocation.isOn("quiet")))
    }

    static func historyListing(_ records: [RevisionRecord], _ outcomes: OutcomeHistory, now: Timestamp) -> Listing {
        var listing = Listing(
            columns: [
                Column("Revision", "REVISION"), Column("CreatedAt", "CREATED"), Column("Author", "BY"),
                Column("Origin", "FROM"), Column("Services", "SERVICES"), Column("Outcome", "OUTCOME"),
                Column("Error", "ERROR"),
            ], shown: ["Revision", "CreatedAt", "Author", "Origin", "Services", "Outcome"], quietKey: "Revision")
        listing.rows = records.reversed().map { record in
            [
                "Revision": .string(String(record.revision.number)),
                "CreatedAt": .string(Age.text(now - record.config.createdAt) + " ago"),
                "Author": .string(record.author), "Origin": .string(record.origin),
                "Services": .string(String(record.revision.services.count)),
                "Outcome": .string(outcomes[record.revision.number].name),
                "Error": .string(outcomes[record.revision.number].reason ?? ""),
            ]
        }
        return listing
    }

    static let diff = Command(
        "diff", "Show the differences between two revisions of a stack",
        usage: "[OPTIONS] STACK [REVISION [REVISION]]",
        arguments: .between(1...3), flags: [StackIntent.formatFlag, PlanValues.flag]
    ) { invocation in
        let stack = invocation.arguments[0]
        let records = try await revisions(stack, invocation)
        let newest = records.last?.revision.number ?? 0
        let numbers = try invocation.arguments.dropFirst().map { try number($0) }
        let from = numbers.first ?? records.dropLast().last?.revision.number ?? newest
        let old = try find(from, records, stack)
        let new = try find(numbers.count > 1 ? numbers[1] : newest, records, stack)
        let plan = PlanValues.shown(old.revision.plan(to: new.revision), invocation)
        if invocation.flag("format") == "json" {
            return invocation.console.print(try JSONValue(encoding: plan).compact)
        }
        invocation.console.write(plan.lines.printableLines)
        if plan.changes.isEmpty {
            invocation.console.print(
                "Revisions \(old.revision.number) and \(new.revision.number) of stack \(stack) are the same.")
        }
    }

    static let rollback = Command(
        "rollback", "Roll a stack back to an earlier revision", usage: "[OPTIONS] STACK",
        arguments: .exactly(1),
        flags: [
            Flag(
                "to", .uint, "Revision to roll back to, as listed by `stack history`",
                default: "the previous one"),
            Flag("with-registry-auth", .bool, "Send registry authentication details to Swarm agents"),
            Flag("dry-run", .bool, "Only show the changes (exit status 2 if there are any)"),
            StackIntent.formatFlag, PlanValues.flag, StackPreflight.imageFlag, StackPreflight.safeFlag,
            DataPreflight.flag,
        ] + StackDeployment.flags
    ) { invocation in
        let intent = try await rollingBack(invocation)
        guard !invocation.isOn("dry-run") else { return try await intent.show(invocation) }
        var deployment = try StackDeployment(intent, invocation)
        try await deployment.run()
    }

    static func rollingBack(_ invocation: Invocation) async throws -> StackIntent {
        let stack = invocation.arguments[0]
        let snapshot = try await StackSnapshot.read(stack, invocation.client)
        try RevisionConfig.require(base: invocation.hosted?.order.base, of: stack, in: snapshot.state)
        let records = snapshot.revisions
        guard !records.isEmpty else { throw nothing(stack) }
        let asked = try invocation.flag("to").map { try number($0) }
        guard let wanted = asked ?? records.dropLast().last?.revision.number else {
            throw CommandFailure("stack \(stack) has been deployed only once: there is no earlier revision")
        }
        let record = try find(wanted, records, stack)
        let revision = record.revision
        let outcomes: OutcomeHistory = await OutcomeKeeping.observe(records, invocation.client)
        if let warning = outcomes.warning(aboutRollbackTo: wanted, of: stack) {
            invocation.console.complain("Warning: " + warning.printable)
        }
        let missing = revision.missing(from: snapshot.state)
        guard missing.isEmpty else {
            throw CommandFailure(
                "revision \(wanted) of stack \(stack) cannot be deployed: it needs \(missing.joined(separator: ", ")), "
                    + "which \(missing.count == 1 ? "has" : "have") been removed")
        }
        var specs = try await withStandingPolicy(revision.specs, snapshot, invocation.client)
        specs.keepProjectVolumes(of: snapshot.state)
        StackIntent.keepProtections(in: &specs, over: snapshot, isRevision: true, invocation)
        try await StackExternals.check(specs, snapshot.state, invocation.client)
        var intent = StackIntent.make(specs, snapshot, prune: .everything, origin: "rollback to \(wanted)")
        // No kept revision has these, so they are no deployment's doing, and their content could not be brought back.
        intent.plan.changes.removeAll { $0.action == .remove && ($0.kind == .secret || $0.kind == .config) }
        intent.plan.removeFailedJobs(of: specs, try await StackObservation.read(stack, invocation.client))
        intent.skipsCanaries = true
        for name in intent.plan.touchedServices { intent.plan.services[name]?.skipReleaseCommand() }
        intent.source = record.source.map { SecretSpec(name: $0) }
        try await LimitedRevision.check(record, of: stack, intent, invocation.client)
        intent.logins = try await StackLogins.choose(for: intent, needs: nil, invocation)
        await EditWarnings.report(on: intent, invocation)
        intent.rehearsal = try await StackPreflight.run(intent, invocation, isRollback: true)
        return intent
    }

    private static func withStandingPolicy(
        _ target: StackSpecs, _ snapshot: StackSnapshot, _ client: EngineClient
    ) async throws -> StackSpecs {
        let deployed: [StackSpecs] = snapshot.revisions.filter { $0.origin == "deploy" }.map(\.revision.specs)
        let rollback = StackRollback(latest: snapshot.revisions.last?.revision.specs ?? target, deployed: deployed)
        var specs: StackSpecs = target
        for (index, spec) in target.services.map(\.spec).enumerated() {
            guard let live = snapshot.state.services.first(where: { $0.spec.name == spec.name }),
                !live.spec.options.differingRows(from: spec.options).isEmpty
            else { continue }
            var history: [ServiceRevision] = []
            do throws(SwarmError) {
                history = try await client.get("/swarmd/services/\(live.id)/history")
            } catch {
                // Docker Engine lacks the route.
                guard error.code == .notFound || error.code == .unimplemented else { throw error }
            }
            specs.services[index].spec = rollback.spec(restoring: spec, history: history.map(\.spec))
        }
        return specs
    }

    private static func revisions(_ stack: String, _ invocation: Invocation) async throws -> [RevisionRecord] {
        let configs = try await invocation.client.configs(filters: [label(stack)])
        try await RevisionRecord.requireData(of: configs, invocation.client)
        let records = configs.compactMap { RevisionRecord($0) }.sorted {
            $0.revision.number < $1.revision.number
        }
        guard !records.isEmpty else { throw nothing(stack) }
        return records
    }

    private static func nothing(_ stack: String) -> CommandFailure {
        CommandFailure(
            "stack \(stack) has no stored revisions: it was not deployed with `swarmctl stack deploy`")
    }

    private static func number(_ text: String) throws(CommandFailure) -> Int {
        guard let number = Int(text), number > 0 else {
            throw CommandFailure("\"\(text)\" is not a revision number")
        }
        return number
    }

    private static func find(
        _ number: Int, _ records: [RevisionRecord], _ stack: String
    ) throws(CommandFailure) -> RevisionRecord {
        if let record = records.first(where: { $0.revision.number == number }) { return record }
        let kept = records.map { String($0.revision.number) }.joined(separator: ", ")
        throw CommandFailure("stack \(stack) has no revision \(number); it has \(kept)")
    }
}
