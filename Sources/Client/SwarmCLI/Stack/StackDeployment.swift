import Compose
import Reports
import SwarmClient
import SwarmCore
import SwarmModel

/// One deployment under way: does what a plan says, in its order, and keeps account of what it has done.
struct StackDeployment {
    /// Requests for services at the same time.
    static let requestsMax = 8
    /// How often services are looked at.
    static let pollMilliseconds: Int64 = 200
    static let timeoutStandard = "10m"
    /// As Docker's client: how long tasks must stay as they are where the file says nothing.
    static let monitorNanoseconds: Int64 = 5_000_000_000

    static let flags: [Flag] = [
        Flag(
            "detach", short: "d", .bool, "Exit without waiting for the services to converge",
            default: "true"),
        Flag("wait", .bool, "Wait for the services to converge (same as --detach=false)"),
        Flag(
            "timeout", .positiveDuration, "Maximum total time to wait (0 for no limit)",
            default: timeoutStandard),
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
    private var display: ProgressDisplay
    private var deadline: Instant?
    /// Whether the wait has ended at a canary's step.
    private(set) var isHeld = false
    private var isInterrupted: Bool = false
    /// By the services' keys, once their tasks run.
    private var verdicts: [String: ServiceVerdict] = [:]

    init(_ intent: StackIntent, _ invocation: Invocation) throws {
        (self.intent, self.invocation) = (intent, invocation)
        let state = intent.snapshot.state
        order = DeploymentOrder(intent.specs, intent.plan, over: state, awaitsAll: Self.asksToWait(invocation))
        transit = PortTransit(order, over: state)
        secretIDs = Dictionary(state.secrets.map { ($0.spec.name, $0.id) }) { first, _ in first }
        configIDs = Dictionary(state.configs.map { ($0.spec.name, $0.id) }) { first, _ in first }
        display = ProgressDisplay(
            isTerminal: invocation.console.isTerminal, columns: invocation.console.columns)
        deadline = try StackClock.deadline(invocation)
    }

    private var client: EngineClient { invocation.client }
    private var stack: String { intent.specs.namespace }
    private var waits: Bool { order.waits }

    static func asksToWait(_ invocation: Invocation) -> Bool {
        invocation.isOn("wait") || invocation.flags.isSet("detach") && !invocation.isOn("detach")
    }

    /// - Throws: `CommandFailure` that says what was done and what was not.
    mutating func run() async throws {
        do { try await deploy() } catch {
            await OutcomeKeeping.finish(account.outcome(after: error), account, intent, client)
            throw error
        }
        if waits, !isHeld, !isInterrupted { await OutcomeKeeping.finish(.converged, account, intent, client) }
    }

    private mutating func deploy() async throws {
        do {
            try await createBases()
            try await record()
            try await prune(order.removedFirst)
            try await rollOut()
            let needed: [String] = isHeld || isInterrupted ? intent.plan.obsoleteProxies : []
            for name in needed { say("Keeping service \(name) for the old tasks. The next deployment removes it.") }
            try await prune(order.removedLast.filter { $0.kind != .service || !needed.contains($0.name) })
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
        await StackFirewalls.report(on: intent.specs, invocation)
        if waits { try await StackAddresses.report(on: intent, verdicts, invocation) }
    }

    private var closedPorts: String {
        transit.open.map { "\n\($0.giver) has given up \($0.words), but \($0.taker) has not taken over" }.joined()
    }

    // MARK: Networks, secrets and configs

    private mutating func createBases() async throws {
        for change in order.bases {
            let name = change.object ?? change.name
            switch change.action {
            case .create, .replace:
                say("Creating \(change.kind.rawValue) \(name)")
                account.current = "\(change.kind.rawValue) \(name)"
                try await create(change.kind, name)
            case .update:
                say("Updating \(change.kind.rawValue) \(name)")
                account.current = "\(change.kind.rawValue) \(name)"
                try await relabel(change.kind, name)
            case .remove, .keep: continue
            }
            account.finish(change.action == .update ? "updated" : "created")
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
        account.current = nil
    }

    // MARK: Services

    private mutating func rollOut() async throws {
        var rollout: StackRollout = order.rollout
        var stableUntil: Instant?
        var verdictWait = VerdictWait(hasTimeout: true)
        var wait: StackWait = StackWait(intent.specs.services, awaitsAll: waits)
        var watch: WaitWatch = WaitWatch(client)
        var pulls: PullWatch = PullWatch(stack: stack)
        var paths: PathWatch = PathWatch(.stack, stack)
        Interrupt.watch()
        defer { Interrupt.ignore() }
        while true {
            let ready = rollout.next()
            if !ready.isEmpty {
                try await apply(ready, &rollout)
                continue
            }
            if rollout.isApplied && (!waits || rollout.hasFailed) { break }
            let pacer = PollPacer()
            let services = try await Outage.outlast(invocation.console, until: deadline) { [stack, client] in
                try await StackObservation.observe(stack, client)
            }
            rollout.receive(.observed(keyed(services)))
            await pulls.refresh(invocation, isDone: rollout.isSettled)
            show(rollout, services, pulls.lines + watch.volumeProgress.lines(for: invocation.console))
            guard !rollout.hasFailed else { continue }
            let now = StackClock.now
            wait.observe(services, rollout, at: now)
            let verdict: String? = await watch.reasonToStop(waitingFor: wait.subjects)
            if let reason = wait.deadEnd ?? verdict {
                throw await watch.failure(
                    unfinished(reason, rollout), about: wait.subjects, status: StackStatus.unsettled)
            }
            if rollout.isSettled {
                let until = stableUntil ?? now + stay(rollout)
                stableUntil = rollout.isStable ? until : nil
                if rollout.isStable && now >= until {
                    verdicts = keyed(services).compactMapValues(\.verdict)
                    let judged = intent.specs.services.compactMap { own in verdicts[own.key].map { ($0, own.spec) } }
                    // The tasks run, so at the timeout the verdicts decide.
                    if !verdictWait.isPending(judged, at: now) || deadline.map({ now >= $0 }) == true { break }
                    for notice in verdictWait.notices(judged) { invocation.console.complain(notice) }
                }
            }
            if Interrupt.happened {
                guard rollout.waiting.isEmpty else {
                    throw CommandFailure(unfinished("interrupted", rollout), status: StackStatus.interrupted)
                }
                invocation.console.print("Operation continuing in background.")
                invocation.console.print("Use `swarmctl stack ps \(stack)` to check progress.")
                (isInterrupted, verdicts) = (true, [:])
                break
            }
            // Only a limit that the user has set ends the wait for a long move.
            if !watch.volumeProgress.operations.isEmpty, !invocation.flags.isSet("timeout") {
                deadline = try StackClock.deadline(invocation)
            }
            if let deadline, now >= deadline {
                let time = invocation.flag("timeout") ?? Self.timeoutStandard
                throw await watch.failure(
                    unfinished("--timeout (\(time)) has expired", rollout), about: wait.subjects,
                    status: StackStatus.timedOut)
            }
            await paths.check(invocation, isDone: false)
            try await pacer.pause()
        }
        if waits, !rollout.hasFailed { await paths.check(invocation, isDone: true) }
        for (key, message) in rollout.held {
            let line = "The update of \(stack)_\(key) is not finished: \(message)"
            isHeld = true
            say(line)
            invocation.console.record(warning: line)
        }
        let failures = rollout.failures.map { [order] in "service \(order.writes[$0.key]?.name ?? ""): \($0.reason)" }
        guard !failures.isEmpty else { return }
        let waiting = rollout.waiting.map {
            "service \(stack)_\($0.key) was not started: it waits for \($0.reason)"
        }
        let isRefused = !account.refused.isEmpty
        guard !isRefused else {
            for name in await transit.giveBack(client) {
                account.current = "service \(name), so that it keeps its ports"
                account.finish("restored")
            }
            throw CommandFailure((failures + waiting).joined(separator: "\n"))
        }
        throw await watch.failure(
            (failures + waiting).map(\.printable).joined(separator: "\n"),
            about: rollout.failures.map { .service("\(stack)_\($0.key)") }, status: StackStatus.unsettled)
    }

    /// How long tasks that run must still do so before they count.
    private func stay(_ rollout: StackRollout) -> Duration {
        let standard = Duration.nanoseconds(Self.monitorNanoseconds)
        let created = Duration.nanoseconds(
            intent.plan.monitorNanoseconds(standard: Self.monitorNanoseconds))
        guard let youngest = rollout.youngest else { return created }
        // Changed labels replace no task, and the nodes need a moment to look at a new port.
        let labels: Duration = intent.plan.touchedServices.isEmpty ? .zero : .seconds(1)
        // Clocks may differ: a task is taken for no younger than just begun, so that this stays within its bound.
        let age = max(.zero, Timestamp(nanoseconds: WallClock.nanoseconds) - youngest)
        return max(created, labels, standard - min(age, standard))
    }

    private func unfinished(_ reason: String, _ rollout: StackRollout) -> String {
        var lines = [reason]
        lines += rollout.rolling.map { key in
            "service \(stack)_\(key) has not converged" + (rollout.complaint(key).map { ": \($0)" } ?? "")
        }
        lines += rollout.waiting.map { "service \(stack)_\($0.key) was not started: it waits for \($0.reason)" }
        return lines.map(\.printable).joined(separator: "\n")
    }

    private func keyed(_ services: [String: ServiceProgress]) -> [String: ServiceProgress] {
        var result: [String: ServiceProgress] = [:]
        for service in intent.specs.services { result[service.key] = services[service.spec.name] }
        return result
    }

    private mutating func show(
        _ rollout: StackRollout, _ services: [String: ServiceProgress], _ transfers: [ProgressLine]
    ) {
        guard !invocation.isOn("quiet") else { return }
        var lines: [ProgressLine] = []
        for service in intent.specs.services {
            guard let stage = rollout.stage(service.key), let progress = services[service.spec.name] else {
                continue
            }
            guard rollout.isOpen(service.key), stage == .rolling || stage == .settled else { continue }
            var note: String = progress.isInPlace || progress.canary != nil ? "" : progress.complaint ?? ""
            if note.isEmpty, let verdict = progress.verdict, verdict.concernsClients,
                verdict.state != .starting || verdict.reason != .notListening
            {
                note = verdict.message ?? ""
            }
            let words: String = progress.words + (note.isEmpty ? "" : " (\(note.ellipsis(Convergence.errorColumns)))")
            lines.append(ProgressLine(service.key, "\(service.spec.name): \(words)"))
        }
        for (key, reason) in rollout.waiting where reason != StackRollout.turn {
            lines.append(ProgressLine(key, "\(stack)_\(key): waits for \(reason)"))
        }
        invocation.console.write(display.show(lines + transfers))
        invocation.console.flush()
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
