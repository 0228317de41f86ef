import Compose
import Reports
import SwarmClient
import SwarmCore
import SwarmModel

/// One deployment under way: does what a plan says, in its order, and keeps account of what it has done.
struct StackDeployment {
    /// Requests for services at the same time.
    static let requestsMax = 8
    static let timeoutStandard = "10m"
    static let timeoutFlag = Flag(
        "timeout", .positiveDuration, "Maximum total time to wait (0 for no limit)", default: timeoutStandard)

    static let flags: [Flag] = [
        Flag(
            "detach", short: "d", .bool, "Exit without waiting for the services to converge",
            default: "true"),
        Flag("wait", .bool, "Wait for the services to converge (same as --detach=false)"),
        timeoutFlag,
        Flag("quiet", short: "q", .bool, "Suppress progress output"),
    ]

    let intent: StackIntent
    let invocation: Invocation
    private let order: DeploymentOrder
    private var transit: PortTransit
    /// The services that have given up ports, as they were afterwards.
    private var givers: [String: Service] = [:]
    private var account = StackAccount()
    private var secretIDs: [String: ObjectID]
    private var configIDs: [String: ObjectID]
    private let wait: Wait
    private var follower: RolloutWait
    /// Whether the wait has ended at a canary's step.
    private(set) var isHeld = false

    init(_ intent: StackIntent, _ invocation: Invocation) throws {
        (self.intent, self.invocation) = (intent, invocation)
        let state = intent.snapshot.state
        order = DeploymentOrder(intent.specs, intent.plan, over: state, awaitsAll: Self.asksToWait(invocation))
        transit = PortTransit(order, over: state)
        secretIDs = Dictionary(state.secrets.map { ($0.spec.name, $0.id) }) { first, _ in first }
        configIDs = Dictionary(state.configs.map { ($0.spec.name, $0.id) }) { first, _ in first }
        wait = try Self.makeWait(invocation)
        follower = RolloutWait(
            wait, intent.specs.services, before: state.servicesByName, awaitsAll: order.waits,
            stack: intent.specs.namespace)
    }

    private var client: EngineClient { invocation.client }
    private var stack: String { intent.specs.namespace }
    private var waits: Bool { order.waits }

    static func makeWait(_ invocation: Invocation) throws(SwarmError) -> Wait {
        Wait(invocation, limit: try .of(flag: "timeout", standard: timeoutStandard, invocation), isForStack: true)
    }

    static func asksToWait(_ invocation: Invocation) -> Bool {
        invocation.isOn("wait") || invocation.flags.isSet("detach") && !invocation.isOn("detach")
    }

    /// - Throws: `CommandFailure` that says what was done and what was not.
    mutating func run() async throws {
        do { try await deploy() } catch {
            await OutcomeKeeping.finish(account.outcome(after: error), account, intent, client)
            throw error
        }
        if waits, !isHeld { await OutcomeKeeping.finish(.converged, account, intent, client) }
    }

    private mutating func deploy() async throws {
        var addresses = StackAddresses()
        var unreachable: [String] = []
        do {
            try await createBases()
            try await record()
            try await prune(order.removedFirst)
            try await rollOut()
            if waits {
                unreachable = follower.reportVerdicts()
                try await addresses.read(intent, follower.seen, wait)
            }
            // A service that has left the files may still do the work of one that does not work yet.
            // Beside a canary, the stable version may need it.
            let works: Bool = (unreachable + addresses.failures + intent.shortfalls).isEmpty
            let needed = order.removedLast.filter { $0.kind == .service && (!works || isHeld) }
            for change in needed { say("Keeping service \(change.name) until a deployment has finished.") }
            if works, !isHeld { try await prune(order.removedLast) }
        } catch let failure as CommandFailure {
            if account.wasRefusedWhole, let number = account.revision {
                // If this fails, the revision only stays in the history.
                try? await RevisionKeeping.discard(number, of: stack, ifStill: intent.snapshot, client)
            }
            throw CommandFailure(account.words(stack, failure.message + closedPorts), status: failure.status)
        } catch let error as SwarmError {
            account.note(error)
            throw CommandFailure(account.words(stack, error.description + closedPorts), status: 1)
        }
        try await Outage.outlast(invocation.console) { [stack, client] in try await StackCleanup.run(stack, client) }
        addresses.show(intent, invocation)
        let left: String = intent.shortfalls.joined(separator: ", ").printable
        if !addresses.failures.isEmpty { account.shortfall = "the edge refuses a route" }
        // Without a revision of its own, the deployment says nothing about the last one.
        if !left.isEmpty, account.revision != nil { account.shortfall = "not applied: " + left }
        account.areServicesWorking = unreachable.isEmpty
        let rest = "stack \(stack) is deployed except for \(left). The warnings above have the cause and the remedy."
        let failures: [String] = unreachable + addresses.failures + (left.isEmpty ? [] : [rest])
        guard !failures.isEmpty else { return }
        throw CommandFailure(failures.joined(separator: "\n"), status: StackStatus.unsettled)
    }

    private var closedPorts: String {
        transit.open.map { "\n\($0.giver) has given up \($0.words), but \($0.taker) has not taken over" }.joined()
    }

    // MARK: Networks, secrets and configs

    private mutating func createBases() async throws {
        for change in order.bases {
            let (name, isNew) = (change.object ?? change.name, change.action != .update)
            say("\(isNew ? "Creating" : "Updating") \(change.kind.rawValue) \(name)")
            account.current = "\(change.kind.rawValue) \(name)"
            if isNew { try await create(change.kind, name) } else { try await relabel(change.kind, name) }
            account.finish(isNew ? "created" : "updated")
        }
    }

    private mutating func create(_ kind: StackPlan.Kind, _ name: String) async throws {
        switch kind {
        case .network:
            guard let spec = intent.specs.networks.first(where: { $0.name == name }) else { return }
            let created = try await client.create("/networks/create", body: spec.creation)
            for warning in created.warnings { invocation.console.complain(warning) }
        case .secret:
            guard let spec = intent.specs.secrets.first(where: { $0.name == name }) else { return }
            secretIDs[name] = try await client.create("/secrets/create", body: spec).id
        case .config:
            guard let spec = intent.specs.configs.first(where: { $0.name == name }) else { return }
            configIDs[name] = try await client.create("/configs/create", body: spec).id
        case .service: return
        }
    }

    private func relabel(_ kind: StackPlan.Kind, _ name: String) async throws {
        if kind == .secret, let old = intent.snapshot.state.secrets.first(where: { $0.spec.name == name }) {
            try await client.updateSecret(old, labels: intent.specs.secrets.first { $0.name == name }?.labels)
        } else if kind == .config,
            let old = intent.snapshot.state.configs.first(where: { $0.spec.name == name })
        {
            try await client.updateConfig(old, labels: intent.specs.configs.first { $0.name == name }?.labels)
        }
    }

    // MARK: The revision

    /// Keeps what is deployed, before services change: what they were before stays deployable whatever happens next.
    private mutating func record() async throws {
        let last = intent.snapshot.revisions.last
        let revision = Revision((last?.revision.number ?? 0) + 1, of: intent.specs)
        // Compared with the last one kept and not with what is there: an engine may have taken a deployment back.
        if let last, last.revision.isSame(as: revision) {
            return try await SourceKeeping.replace(in: last, with: intent.source, client)
        }
        account.history = await OutcomeKeeping.observe(intent.snapshot.revisions, client)
        account.current = "revision \(revision.number)"
        try await SourceKeeping.store(intent.source, client) { [intent, invocation, history = account.history] in
            try await RevisionKeeping.keep(
                revision, origin: intent.origin, source: intent.source?.name, after: history, invocation)
        }
        account.revision = revision.number
        // A failed rollback must not advise a return to the revision that the user wants to leave.
        if intent.skipsCanaries { account.history = OutcomeHistory() }
        account.current = nil
    }

    // MARK: Services

    private mutating func rollOut() async throws {
        var rollout: StackRollout = order.rollout
        let before: [String: Service] = intent.snapshot.state.servicesByName
        try await wait.until { [wait] in
            while case let ready = rollout.next(), !ready.isEmpty { try await apply(ready, &rollout) }
            if rollout.isApplied && (!waits || rollout.hasFailed) { return nil }
            let progress = try await StackObservation.read(stack, after: before, client)
            let isOver: Bool = await follower.observe(progress, &rollout)
            wait.show(lines(rollout) + follower.transfers)
            guard !isOver else { return nil }
            let rest: [String] = unfinished(rollout)
            let open = Wait.Pending(subjects: follower.subjects) {
                ([$0] + rest).map(\.printable).joined(separator: "\n")
            }
            if let reason = follower.deadEnd { throw try await wait.failure(reason, open) }
            return open
        }
        for (key, message) in rollout.held {
            let line = "The update of \(stack)_\(key) is not finished: \(message)"
            isHeld = true
            say(line)
            invocation.console.record(warning: line)
        }
        let failures = rollout.failures.map { [order] in "service \(order.writes[$0.key]?.name ?? ""): \($0.reason)" }
        guard !failures.isEmpty else { return }
        guard account.refused.isEmpty else {
            for name in await transit.giveBack(client) {
                account.current = "service \(name), so that it keeps its ports"
                account.finish("restored")
            }
            throw CommandFailure((failures + unstarted(rollout)).joined(separator: "\n"))
        }
        throw await wait.watch.failure(
            (failures + unstarted(rollout)).map(\.printable).joined(separator: "\n"),
            about: rollout.failures.map { .service("\(stack)_\($0.key)") }, status: StackStatus.unsettled)
    }

    private func unfinished(_ rollout: StackRollout) -> [String] {
        rollout.rolling.map { key in
            "service \(stack)_\(key) has not converged" + (rollout.complaint(key).map { ": \($0)" } ?? "")
        } + unstarted(rollout)
    }

    private func unstarted(_ rollout: StackRollout) -> [String] {
        rollout.waiting.map { key, reason in
            let exists: Bool = intent.snapshot.state.services.contains { $0.spec.name == "\(stack)_\(key)" }
            return "service \(stack)_\(key) was not \(exists ? "updated" : "started"): it waits for \(reason)"
        }
    }

    private func lines(_ rollout: StackRollout) -> [ProgressLine] {
        var lines: [ProgressLine] = []
        for service in intent.specs.services {
            guard let stage = rollout.stage(service.key), let progress = follower.seen[service.key] else { continue }
            guard rollout.isOpen(service.key), stage == .rolling || stage == .settled else { continue }
            var note = (progress.isInPlace || progress.canary != nil ? progress.failedCheck : progress.complaint) ?? ""
            if note.isEmpty, let verdict = progress.verdict, verdict.concernsClients,
                verdict.state != .starting || verdict.reason != .notListening
            {
                note = verdict.message ?? ""
            }
            let words: String = progress.words + (note.isEmpty ? "" : " (\(note.ellipsis(ProgressLine.errorColumns)))")
            lines.append(ProgressLine(service.key, "\(service.spec.name): \(words)"))
        }
        for (key, reason) in rollout.waiting where reason != StackRollout.turn {
            lines.append(ProgressLine(key, "\(stack)_\(key): waits for \(reason)"))
        }
        return lines
    }

    // MARK: One service

    /// Sends the services' requests, the next as soon as one is answered.
    private mutating func apply(_ keys: [String], _ rollout: inout StackRollout) async throws {
        var rest = try keys.map { try request($0) }[...]
        try await withThrowingTaskGroup(of: (StackRequest, SwarmError?).self) { group in
            var underWay = 0
            while true {
                // What stands behind a refusal is not asked for any more.
                while underWay < Self.requestsMax, !rollout.hasFailed, let request = rest.popFirst() {
                    say(request.line)
                    group.addTask { (request, await request.send()) }
                    underWay += 1
                }
                guard let (request, reason) = try await group.next() else { break }
                underWay -= 1
                note(request, reason, &rollout)
                let ports: [PortHandover] = order.handovers.filter { $0.from == request.key }.map(\.ports)
                if reason == nil, !ports.isEmpty, !request.isRemoval, !request.isReplaced, let id = request.old?.id {
                    givers[request.name] = await PortTransit.awaitRelease(of: ports, by: id, client)
                }
            }
        }
        for request in rest {
            rollout.receive(.refused(request.key, "was skipped because an earlier request was refused"))
        }
    }

    private mutating func note(_ request: StackRequest, _ reason: SwarmError?, _ rollout: inout StackRollout) {
        if let reason {
            account.refused.append("service \(request.name)")
            account.note(reason)
            rollout.receive(.refused(request.key, reason.description))
        } else {
            account.current = "service \(request.name)"
            account.finish(request.outcome)
            transit.noteWrite(request.key)
            rollout.receive(.applied(request.key))
        }
    }

    private func request(_ key: String) throws -> StackRequest {
        guard let write = order.writes[key] else { throw SwarmError(.internal, "the plan knows no service \(key)") }
        let old = givers[write.name] ?? intent.snapshot.state.services.first { $0.spec.name == write.name }
        guard case .service(let name) = write, let wanted = intent.plan.services[name] else {
            var request: StackRequest = StackRequest(
                key: key, spec: ServiceSpec(name: write.name), old: old, isReplaced: false, client: client,
                console: invocation.console)
            switch write {
            case .release(let spec): (request.spec, request.isRelease) = (spec, true)
            case .removal: request.isRemoval = true
            case .service: throw SwarmError(.internal, "the plan knows no service \(key)")
            }
            return request
        }
        let (spec, missing) = wanted.referring(toSecrets: secretIDs, configs: configIDs)
        guard missing.isEmpty else { throw SwarmError(.notFound, missing.joined(separator: "\n")) }
        let isReplaced = intent.plan.changes.contains {
            $0.kind == .service && $0.name == name && $0.action == .replace
        }
        return StackRequest(
            key: key, spec: spec, old: old, isReplaced: isReplaced, auth: intent.logins[name], client: client,
            console: invocation.console, skipsCanary: intent.skipsCanaries,
            consent: StackPreflight.consent(for: intent, invocation),
            sources: intent.specs.services.first { $0.spec.name == name }?.protectionSources ?? [:])
    }

    // MARK: What no file names

    private mutating func prune(_ changes: [StackPlan.Change]) async throws {
        for change in changes {
            say("Removing \(change.kind.rawValue) \(change.name)")
            account.current = "\(change.kind.rawValue) \(change.name)"
            do throws(SwarmError) {
                try await client.remove(change.kind.rawValue, change.name)
            } catch {
                // Somebody else has removed it, which is what was asked for.
                guard error.code == .notFound else { throw error }
            }
            account.finish("removed")
        }
    }

    private func say(_ line: String) {
        invocation.console.print(line)
        invocation.console.flush()
    }
}
