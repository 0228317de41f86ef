package import SwarmModel

/// The order of a deployment's writes. The client follows it, and a rehearsal lists it.
///
/// A service gives up a port or a route in the write before the one that takes it, and not earlier than necessary.
package struct DeploymentOrder: Sendable {
    /// What one step of the rollout does.
    package enum Write: Sendable, Equatable {
        /// Creates, updates or replaces a service as the plan says.
        case service(name: String)
        /// Takes ports from a service whose own update waits for their taker. The spec is otherwise its present one.
        case release(ServiceSpec)
        /// Removes a pruned service whose port or route another takes over.
        case removal(name: String)

        package var name: String {
            switch self {
            case .service(let name), .removal(let name): name
            case .release(let spec): spec.name
            }
        }
    }

    /// Whether the deployment ends only when all services are as asked for.
    package let waits: Bool
    /// The networks, secrets and configs that are written before any service.
    package let bases: [StackPlan.Change]
    /// The pruned services whose storage another takes over, or whose port an unchanged service is waiting for.
    package private(set) var removedFirst: [StackPlan.Change] = []
    package private(set) var rollout: StackRollout
    /// By the keys of the rollout's steps.
    package private(set) var writes: [String: Write] = [:]
    /// What is pruned once the rollout has succeeded.
    package private(set) var removedLast: [StackPlan.Change] = []
    /// The ports that pass in the rollout, with the steps that give and take them.
    package private(set) var handovers: [(ports: PortHandover, from: String, to: String)] = []
    /// The ports that the order cannot keep working.
    package private(set) var warnings: [String] = []

    /// The changes of services, by name.
    private var changes: [String: StackPlan.Change]
    private let keys: [String: String]

    /// `awaitsAll` says whether the user has asked to wait.
    package init(_ specs: StackSpecs, _ plan: StackPlan, over state: StackState, awaitsAll: Bool) {
        let migrates: Bool = plan.changes.contains { change in
            guard change.kind == .service, change.action == .create || change.restartsTasks else { return false }
            return plan.services[change.name].map { $0.hasReleaseCommand && $0.options.action != .skipRelease } == true
        }
        waits = awaitsAll || migrates || !plan.obsoleteProxies.isEmpty || Self.leavesPrunedNetwork(plan, over: state)
        bases = plan.changes.filter { $0.kind != .service && $0.action != .remove && $0.action != .keep }
        rollout = StackRollout(specs, plan, over: state, awaitsAll: waits)
        keys = Dictionary(specs.services.map { ($0.spec.name, $0.key) }) { first, _ in first }
        changes = Dictionary(plan.changes.filter { $0.kind == .service && $0.action != .keep }.map { ($0.name, $0) }) {
            first, _ in first
        }
        for (name, key) in keys where plan.services[name] != nil { writes[key] = .service(name: name) }
        let ports: [PortHandover] = PortHandover.all(in: plan, over: state)
        let writers: [String] = StorageHandover.predecessors(
            among: state.services.map(\.spec).filter { changes[$0.name]?.action == .remove },
            of: plan.touchedServices.compactMap { plan.services[$0] })
        let awaited: [String] = plan.services.values.flatMap(\.awaitedServices)
        let first: Set<String> = Set(writers + awaited + ports.filter { changes[$0.taker] == nil }.map(\.giver))
        removedFirst = plan.changes.filter { $0.kind == .service && $0.action == .remove && first.contains($0.name) }
        for change in removedFirst { changes[change.name] = nil }
        var graph: StepGraph = StepGraph(rollout.steps)
        arrange(ports, plan, over: state, in: &graph)
        for route in RouteHandover.all(in: plan, over: state) { arrange(route, in: &graph) }
        arrangeReleases(
            of: plan.touchedServices.compactMap { plan.services[$0] }, over: state.servicesByName, in: &graph)
        graph.alignPairs()
        rollout.rearrange(graph.steps)
        let gone: Set<String> = Set(removedFirst.map(\.name) + writes.values.map(\.name))
        removedLast = plan.changes.filter { $0.action == .remove && ($0.kind != .service || !gone.contains($0.name)) }
        warnings = handovers.compactMap { gap(of: $0.ports, from: $0.from, to: $0.to, in: graph) }
    }

    /// A network can be removed only once all its tasks are stopping, and an update stops none at once.
    private static func leavesPrunedNetwork(_ plan: StackPlan, over state: StackState) -> Bool {
        func names(_ kind: StackPlan.Kind, _ action: StackPlan.Action) -> Set<String> {
            Set(plan.changes.filter { $0.kind == kind && $0.action == action }.map(\.name))
        }
        let (pruned, updated): (Set<String>, Set<String>) = (names(.network, .remove), names(.service, .update))
        let ids: Set<String> = pruned.union(state.networks.filter { pruned.contains($0.spec.name) }.map(\.id))
        return state.services.map(\.spec).contains { old in
            updated.contains(old.name) && !old.isJob && !ids.isDisjoint(with: old.attachments.compactMap(\.target))
        }
    }

    private mutating func arrange(
        _ ports: [PortHandover], _ plan: StackPlan, over state: StackState, in graph: inout StepGraph
    ) {
        var released: [String: [PortHandover]] = [:]
        for handover in ports where changes[handover.taker] != nil {
            guard let taker = keys[handover.taker], var giver = step(of: handover.giver, in: &graph) else { continue }
            if let change = changes[handover.giver], change.action == .update {
                graph.drop([.started], of: giver, from: taker)
                // An automatic rollback would claim the ports again, unless the previous spec has released them.
                let rollsBack: Bool = plan.services[change.name]?.updateConfig?.failureAction == "rollback"
                if rollsBack, change.fields.contains(where: { $0.path.hasPrefix("TaskTemplate") }) {
                    graph.pair(taker, then: giver)
                }
            }
            if !graph.pair(giver, then: taker) {
                guard let service = state.services.first(where: { $0.spec.name == handover.giver }) else { continue }
                giver += " (release of its ports)"
                released[giver, default: []].append(handover)
                writes[giver] = .release(PortHandover.spec(of: service, releasing: released[giver] ?? []))
                graph.addAuxiliary(giver)
                graph.pair(giver, then: taker)
            }
            handovers.append((handover, giver, taker))
        }
    }

    /// Unlike a port, a route can belong to both, so the giver serves it until a new taker runs.
    private mutating func arrange(_ route: RouteHandover, in graph: inout StepGraph) {
        guard let giving = changes[route.giver], let taking = changes[route.taker], let taker = keys[route.taker],
            giving.action != .remove || route.conflicts, let giver = step(of: route.giver, in: &graph)
        else { return }
        if giving.action == .update { graph.drop([.started], of: giver, from: taker) }
        // The taker may need any other change of the giver's tasks to start.
        let onlyGivesUp: Bool = giving.fields.allSatisfy {
            !$0.path.hasPrefix("TaskTemplate") || $0.path.hasPrefix("TaskTemplate.Networks") && $0.new == nil
        }
        let start: StackService.Dependency = StackService.Dependency(
            service: taker, condition: .started, restarts: false, isRequired: true)
        if taking.action != .update, giving.action != .replace, onlyGivesUp, graph.add(start, to: giver) { return }
        // A host without a route loses its certificate too, so a taker that runs already goes first.
        if giving.action == .remove || taking.action == .update, graph.pair(taker, then: giver) { return }
        if !graph.pair(giver, then: taker) { graph.pair(taker, then: giver) }
    }

    /// A release command needs its dependencies to run, and the deployed services of its image need its success.
    private func arrangeReleases(of specs: [ServiceSpec], over deployed: [String: Service], in graph: inout StepGraph) {
        for own in specs where own.hasReleaseCommand && own.options.action != .skipRelease {
            guard let key = keys[own.name] else { continue }
            for var need in graph.dependencies(of: key) where need.condition == .started {
                need.condition = .healthy
                graph.add(need, to: key)
            }
            let success = StackService.Dependency(service: key, condition: .released, restarts: false, isRequired: true)
            for other in specs where changes[other.name]?.action != .create && other.hasSameImage(as: own) {
                guard let waiting = keys[other.name] else { continue }
                // A dependency that runs the old code can go on doing so. A database may have to change first.
                if let old = deployed[other.name]?.spec, !old.hasSameImage(as: other), old.keepsStartingTasks,
                    !other.isJob, !other.hasReleaseCommand, Database(serverOf: other.taskTemplate.containerSpec) == nil
                {
                    graph.drop([.started, .healthy], of: waiting, from: key)
                }
                graph.add(success, to: waiting)
            }
        }
    }

    /// The key of the step that changes or removes a service; nil if there is none.
    private mutating func step(of name: String, in graph: inout StepGraph) -> String? {
        guard let change = changes[name] else { return nil }
        guard change.action == .remove else { return keys[name] }
        let key: String = "\(name) (removal)"
        writes[key] = .removal(name: name)
        graph.addAuxiliary(key)
        return key
    }

    private func gap(of handover: PortHandover, from giver: String, to taker: String, in graph: StepGraph) -> String? {
        let dependency: StackService.Dependency? = graph.dependencies(of: taker).first {
            ($0.condition == .started ? waits : $0.condition != .created) && graph.waits($0.service, for: giver)
        }
        return dependency.map {
            "service \(handover.taker): it takes \(handover.words) from \(handover.giver) only once \($0.service) is "
                + "\($0.condition.words), and nothing answers there meanwhile. For a shorter gap, move the port in a "
                + "deployment without that depends_on"
        }
    }
}
