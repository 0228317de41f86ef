import SwarmCore
import SwarmModel

/// In which order the services of a stack are created and updated: what is seen of them in, what to do out.
///
/// A service is touched once all that it depends on is as it wants it. Services whose secrets or configs have new
/// versions go one after the other, each when the one before has settled.
package struct StackRollout: Sendable {
    package struct Step: Sendable, Equatable {
        /// The file's name of the service.
        package var key: String
        /// Whether there is anything to do; if not, it is only looked at.
        package var isChanged: Bool
        /// Whether the deployment ends only once this is as asked for; if not, it is looked at for the sake of others.
        package var isAwaited: Bool
        /// Whether no other such service may be on its way at the same time.
        package var goesAlone: Bool
        package var dependencies: [StackService.Dependency]
        /// The steps whose writes come directly before this one's.
        var follows: [String] = []
        /// Whether it is no service of the files, but a write that a handover needs. It is done once it is taken.
        var isAuxiliary: Bool = false

        package init(
            key: String, isChanged: Bool, isAwaited: Bool = false, goesAlone: Bool = false,
            dependencies: [StackService.Dependency] = []
        ) {
            (self.key, self.isChanged, self.goesAlone) = (key, isChanged, goesAlone)
            (self.isAwaited, self.dependencies) = (isAwaited || isChanged, dependencies)
        }
    }

    package enum Event: Sendable, Equatable {
        /// The engine has taken the change.
        case applied(String)
        /// The engine has refused the change.
        case refused(String, String)
        /// How the services are, by key; those that are not there are left out.
        case observed([String: ServiceProgress])
    }

    /// Where a service is.
    package enum Stage: Sendable, Equatable {
        /// For what it depends on, or for its turn.
        case waiting
        /// The engine has been asked.
        case applying
        /// The engine has taken it; tasks are on their way.
        case rolling
        /// As it was asked for.
        case settled
        case failed(String)
    }

    private(set) var steps: [Step]
    /// Whether `started` means that tasks run. If not, it is enough that the service has been created or updated.
    private var waitsForTasks = true
    private var stages: [String: Stage] = [:]
    private var progress: [String: ServiceProgress] = [:]
    /// The services that meet every condition without having been observed.
    private var assumed: Set<String> = []

    /// - Parameter steps: all services of the stack, in an order in which each comes after those it depends on.
    package init(_ steps: [Step]) {
        self.steps = steps
        for step in steps { stages[step.key] = step.isChanged ? .waiting : .rolling }
    }

    /// Before the first write: takes the same steps with other waits, and further ones.
    mutating func rearrange(_ steps: [Step]) {
        self.steps = steps
        for step in steps where step.isChanged { stages[step.key] = .waiting }
    }

    /// For a command that has written one service. After a rollback on request, an undone update is no failure.
    package init(afterWriting key: String, isRollback: Bool) {
        self.init([Step(key: key, isChanged: !isRollback, isAwaited: true)])
        stages[key] = .rolling
    }

    package func stage(_ key: String) -> Stage? { stages[key] }

    /// Takes what has happened; ask `next()` afterwards.
    package mutating func receive(_ event: Event) {
        switch event {
        case .applied(let key):
            guard stages[key] == .applying else { return }
            stages[key] = steps.contains { $0.key == key && $0.isAuxiliary } ? .settled : .rolling
            // What was seen before was another spec's.
            progress[key] = nil
        case .refused(let key, let reason):
            guard stages[key] == .applying else { return }
            stages[key] = .failed(reason)
        case .observed(let seen):
            for step in steps {
                guard var now = seen[step.key], stages[step.key] == .rolling || stages[step.key] == .settled
                else {
                    continue
                }
                if progress[step.key]?.exhaustion != nil { now.failure = now.failure ?? now.exhaustion }
                progress[step.key] = now
                if let reason = now.failure ?? now.undoing, step.isChanged {
                    stages[step.key] = .failed(reason)
                } else if step.isChanged ? now.isSettled : now.isInPlace {
                    stages[step.key] = .settled
                }
            }
        }
    }

    /// For a rehearsal: takes every service that is on its way to have become what was asked for.
    mutating func assumeSettled() {
        for step in steps where stages[step.key] == .rolling {
            stages[step.key] = .settled
            assumed.insert(step.key)
        }
    }

    /// The services that may be touched now; each is told once.
    package mutating func next() -> [String] {
        // A refusal stops what has not begun: the file, or the swarm, is not as was thought.
        guard !hasFailed else { return [] }
        var alone = steps.contains { $0.goesAlone && $0.isChanged && isUnderWay($0.key) }
        var ready: [Step] = []
        for step in steps where stages[step.key] == .waiting {
            if step.goesAlone && alone { continue }
            guard step.dependencies.allSatisfy(isSatisfied), step.follows.allSatisfy(isWritten) else { continue }
            if step.goesAlone { alone = true }
            ready.append(step)
        }
        // No other request, which could be slow or refused, comes between the two writes of a handover.
        let leading: Set<String> = Set(steps.flatMap(\.follows))
        let groups: [[Step]] = [
            ready.filter { !$0.follows.isEmpty }, ready.filter { !leading.contains($0.key) }, Array(ready.prefix(1)),
        ]
        let keys: [String] = groups.first { !$0.isEmpty }?.map(\.key) ?? []
        for key in keys { stages[key] = .applying }
        return keys
    }

    /// Whether the engine has taken every change, or no more can be asked of it.
    package var isApplied: Bool {
        let isBusy = steps.contains { stages[$0.key] == .applying }
        return !isBusy && (hasFailed || !steps.contains { stages[$0.key] == .waiting })
    }

    /// Whether, beyond that, every awaited service is as asked for, or will not be.
    package var isSettled: Bool { isApplied && rolling.isEmpty }

    /// The awaited services of the files that have settled. Their tasks may yet fail.
    package var settled: [Step] { steps.filter { $0.isAwaited && !$0.isAuxiliary && stages[$0.key] == .settled } }

    package var hasFailed: Bool {
        stages.values.contains { if case .failed = $0 { true } else { false } }
    }

    /// The services that failed, with reasons, in their order.
    package var failures: [(key: String, reason: String)] {
        steps.compactMap { step in
            if case .failed(let reason) = stages[step.key] { return (step.key, reason) }
            return trouble(step).map { (step.key, $0) }
        }
    }

    /// Why an awaited service that nobody changed will not come to what it should be. Unlike a failure this stops
    /// nothing: it was so before.
    private func trouble(_ step: Step) -> String? {
        guard step.isAwaited, !step.isChanged, let seen = progress[step.key], !seen.isInPlace else { return nil }
        return seen.failure
    }

    /// Whether a service is awaited and not there yet.
    package func isOpen(_ key: String) -> Bool {
        steps.contains { $0.key == key && $0.isAwaited && ($0.isChanged || progress[key]?.isInPlace == false) }
    }

    /// What a service waits for that depends on nothing.
    package static let turn = "its turn"

    /// The services that were not touched, each with what it waits for.
    package var waiting: [(key: String, reason: String)] {
        steps.filter { stages[$0.key] == .waiting && !$0.isAuxiliary }.map { step in
            let open = step.dependencies.filter { !isSatisfied($0) }.map {
                "\($0.service) to be \($0.condition.words)"
            }
            return (step.key, open.isEmpty ? Self.turn : open.joined(separator: ", "))
        }
    }

    /// The services whose tasks are on their way.
    package var rolling: [String] {
        steps.filter { $0.isAwaited && stages[$0.key] == .rolling && trouble($0) == nil }.map(\.key)
    }

    /// The awaited services whose canary waits at a manual step, each with its message.
    package var held: [(key: String, message: String)] {
        steps.filter { $0.isAwaited && progress[$0.key]?.isHeld == true }
            .map { ($0.key, progress[$0.key]?.canary ?? "") }
    }

    /// Why a service is not as asked for yet, as far as its tasks tell.
    package func complaint(_ key: String) -> String? { progress[key]?.complaint }

    private func isUnderWay(_ key: String) -> Bool { stages[key] == .applying || stages[key] == .rolling }

    private func isWritten(_ key: String) -> Bool { stages[key] == .rolling || stages[key] == .settled }

    private func isSatisfied(_ dependency: StackService.Dependency) -> Bool {
        // What is in no file is not ours to wait for; loading refuses it where it is required.
        guard let stage = stages[dependency.service] else { return true }
        switch stage {
        case .waiting, .applying: return false
        case .failed: return !dependency.isRequired
        case .rolling, .settled:
            if dependency.condition == .created || dependency.condition == .started && !waitsForTasks { return true }
            guard let seen = progress[dependency.service] else { return assumed.contains(dependency.service) }
            return switch dependency.condition {
            // A job is not there to stay: having run is having started.
            case .created, .started, .healthy: seen.isRunning || seen.isCompleted
            case .completed: seen.isCompleted
            case .released: ![.releaseCommandRunning, .releaseCommandFailed].contains(seen.updateReason)
            }
        }
    }
}

extension StackService {
    /// Stands for a single service in a rollout of its own.
    package init(id: String) { self.init(key: id, spec: ServiceSpec(name: id), dependencies: []) }
}

extension StackService.Dependency.Condition {
    package var words: String { rawValue }
}

extension StackRollout {
    /// The steps that a plan's services make.
    ///
    /// - Parameter awaitsAll: whether services that do not change have to be as asked for, too. If not, the deployment
    ///   is detached, and waits for nothing that Docker's client can express.
    package init(_ specs: StackSpecs, _ plan: StackPlan, over state: StackState, awaitsAll: Bool = false) {
        let touched = Set(plan.touchedServices)
        let old = Dictionary(state.services.map { ($0.spec.name, $0.spec) }) { first, _ in first }
        let secrets = (specs.secrets + state.secrets.map(\.spec)).filter { $0.labels?[StackLabel.versionOf] != nil }
        let configs = (specs.configs + state.configs.map(\.spec)).filter { $0.labels?[StackLabel.versionOf] != nil }
        let versions = Set(secrets.map { "secret \($0.name)" } + configs.map { "config \($0.name)" })
        let ordered = specs.servicesInOrder.filter { plan.services[$0.spec.name] != nil }
        var later = Set(ordered.map(\.key))
        self.init(
            ordered.map { service in
                let name = service.spec.name
                let changedFiles = old[name]?.fileNames.symmetricDifference(plan.services[name]?.fileNames ?? []) ?? []
                // A dependency on a later service closes a cycle.
                let dependencies = service.dependencies.filter { !later.contains($0.service) }
                later.remove(service.key)
                return Step(
                    key: service.key, isChanged: touched.contains(name), isAwaited: awaitsAll,
                    goesAlone: awaitsAll ? !changedFiles.isEmpty : !changedFiles.isDisjoint(with: versions),
                    dependencies: dependencies)
            })
        waitsForTasks = awaitsAll
        for (sidecar, partner) in specs.pairs where old[specs.services[sidecar].spec.name]?.isSidecar == true {
            let new: [String] = specs.services.filter { old[$0.spec.name] == nil }.map(\.key)
            arrangeUpdate(of: specs.services[sidecar], beside: specs.services[partner].key, new: new)
        }
    }

    private mutating func arrangeUpdate(of sidecar: StackService, beside partner: String, new: [String]) {
        guard let own = steps.firstIndex(where: { $0.key == sidecar.key }),
            let other = steps.firstIndex(where: { $0.key == partner })
        else { return }
        // Either may need the other's change to settle, so neither waits for its turn.
        if steps[own].isChanged, steps[other].isChanged { steps[own].goesAlone = false }
        // A running proxy gets a route only once the new destination serves.
        guard sidecar.spec.isMeshProxy else { return }
        for var destination in sidecar.dependencies where new.contains(destination.service) {
            destination.condition = .healthy
            steps[own].dependencies.append(destination)
            steps[other].dependencies.removeAll { $0.service == sidecar.key }
        }
    }
}

extension StackPlan {
    /// The names of the services that are created, updated or replaced.
    package var touchedServices: [String] {
        changes.filter { $0.kind == .service && [.create, .update, .replace].contains($0.action) }.map(\.name)
    }
}
