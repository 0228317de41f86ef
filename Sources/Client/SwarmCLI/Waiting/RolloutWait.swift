import Compose
import Reports
import SwarmCore
import SwarmModel

/// Follows the services of a stack, or a single one, until they work as they were asked to.
struct RolloutWait {
    /// A service stays a subject for this long after it looked done, because a crashing task runs for a moment.
    private static let memory: Duration = .seconds(6)

    private let wait: Wait
    private let services: [StackService]
    private let before: [String: Service]
    private let awaitsAll: Bool
    private var pulls: PullWatch
    private var paths: PathWatch
    private var lastOpen: [String: Instant] = [:]
    private var settling: [String: Settling] = [:]
    private var versions: [String: ContainerSpec] = [:]
    private var announced: Set<String> = []
    /// These are by the services' keys.
    private(set) var seen: [String: ServiceProgress] = [:]
    private(set) var states: [String: Settling.State] = [:]
    private(set) var subjects: [WaitSubject] = []
    /// Why the rollout cannot finish, if the last look alone shows that.
    private(set) var deadEnd: String?

    /// `before` has the services as the command found them, by their names.
    init(_ wait: Wait, _ services: [StackService], before: [String: Service], awaitsAll: Bool, stack: String?) {
        self.wait = wait
        self.services = services
        self.before = before
        self.awaitsAll = awaitsAll
        pulls = stack.map(PullWatch.init(stack:)) ?? PullWatch(service: services[0].key)
        paths = PathWatch(stack == nil ? .service : .stack, stack ?? services[0].key)
    }

    /// The lines of the pulls and the moves of volumes that the services wait for.
    var transfers: [ProgressLine] { pulls.lines + wait.watch.volumeProgress.lines(for: wait.invocation.console) }

    /// Takes the services by their names. Returns whether all have settled or one has failed.
    mutating func observe(_ progress: [String: ServiceProgress], _ rollout: inout StackRollout) async -> Bool {
        seen = [:]
        for service in services { seen[service.key] = progress[service.spec.name] }
        rollout.receive(.observed(seen))
        findSubjects(rollout)
        states = [:]
        for step in rollout.settled { settle(step) }
        let isWatched: Bool = rollout.settled.allSatisfy { step in
            // The tasks run, so at the timeout the verdicts decide.
            states[step.key] == .over || wait.isOverdue && [.awaitingClients, .checking].contains(states[step.key])
        }
        let isOver: Bool = rollout.hasFailed || rollout.isSettled && isWatched && deadEnd == nil
        await pulls.refresh(wait.invocation, isDone: isOver || rollout.isSettled)
        // The explanation of a failure has the paths too.
        if !rollout.hasFailed { await paths.check(wait.invocation, isDone: isOver) }
        return isOver
    }

    private mutating func settle(_ step: StackRollout.Step) {
        guard let progress = seen[step.key] else { return }
        let spec: ServiceSpec = progress.service.spec
        let new = Settling(isChanged: step.isChanged, from: before[spec.name], timeout: wait.limit?.duration ?? .zero)
        states[step.key] = settling[step.key, default: new].observe(
            progress, at: StackClock.now, date: Timestamp(nanoseconds: WallClock.nanoseconds))
        if progress.service.updateStatus?.isRollback != true, versions[step.key] != spec.taskTemplate.containerSpec {
            deadEnd = "another command has changed service \(spec.name) meanwhile"
        }
        // Nobody has to sit out the wait to learn of a mistake.
        guard states[step.key] == .awaitingClients, let verdict = progress.verdict, verdict.isProblem,
            verdict.isAboutListening, announced.insert(step.key).inserted,
            let text = verdict.sentence(about: "service \(spec.name)")
        else { return }
        wait.invocation.console.complain("Warning: \(text) Still waiting, because it may be loading its first data.")
    }

    private mutating func findSubjects(_ rollout: StackRollout) {
        let needs: [StackService.Dependency] = services.filter { rollout.stage($0.key) == .waiting }
            .flatMap(\.dependencies).filter { $0.condition != .started }
        let awaitsTurn: Bool = rollout.waiting.contains { $0.reason == StackRollout.turn }
        subjects = []
        deadEnd = nil
        for service in services where rollout.stage(service.key) == .rolling || rollout.stage(service.key) == .settled {
            let name: String = service.spec.name
            let own: [StackService.Dependency] = needs.filter { $0.service == service.key }
            let isRequired: Bool = awaitsAll || !own.isEmpty || awaitsTurn && rollout.isOpen(service.key)
            guard let progress = seen[service.key] else {
                if isRequired { deadEnd = "service \(name) was removed" }
                continue
            }
            versions[service.key] = versions[service.key] ?? progress.service.spec.taskTemplate.containerSpec
            if isRequired, let message = progress.canary, progress.updateReason == .canaryQuarantined {
                deadEnd = "service \(name): \(message.printable)"
            }
            let mustComplete: Bool = own.contains { $0.condition == .completed }
            if mustComplete ? !progress.isCompleted : !progress.isInPlace { lastOpen[name] = StackClock.now }
            if let time = lastOpen[name], StackClock.now - time <= Self.memory {
                subjects.append(.service(name, isRequired: isRequired))
            }
        }
    }

    /// Warns of what keeps some clients from the services, and returns what keeps all of them away.
    func reportVerdicts() -> [String] {
        services.compactMap { service in
            guard let progress = seen[service.key], let verdict = progress.verdict, verdict.concernsClients,
                let text = verdict.sentence(about: "service \(progress.service.spec.name)")
            else { return nil }
            if verdict.failsDeployment(of: progress.service.spec) { return text }
            wait.invocation.console.complain("Warning: " + text)
            return nil
        }
    }
}

extension ServiceVerdict {
    /// `web is unreachable: …`, with the remedy. Nil if there is nothing to add to the state.
    func sentence(about name: String) -> String? {
        guard let message else { return nil }
        let joint: String = state == .healthy || state == .running ? ", although" : ":"
        return ("\(name) is \(state.rawValue)\(joint) \(message)." + (remedy.map { " " + $0 } ?? "")).printable
    }

    /// Whether the verdict says more than a wait sees in the tasks' states.
    var concernsClients: Bool {
        remedy != nil || missingPorts != nil || state == .unknown
            || [.noPrimary, .severalPrimaries, .primaryWarns].contains(reason)
    }
}
