package import Orchestration
package import Overlay
package import Reports
package import Scheduling
package import Store
package import SwarmCore
package import SwarmModel

/// Explains the state of a service, a task, a node or a stack from a snapshot of the store.
package struct Explainer {
    /// What the caller may learn.
    package struct Audience {
        /// Whether log lines and the output of health checks and probes may be shown.
        package var seesOutput = true
        /// True for a caller with a stack limit, which also gets no totals that include other stacks.
        package var isLimited = false
        package var seesService: (Service) -> Bool = { _ in true }
        /// For volumes. Nil stands for one outside any stack.
        package var seesStack: (String?) -> Bool = { _ in true }
        package var seesTask: (SwarmTask) -> Bool = { _ in true }

        package init() {}
    }

    private let context: ExplainContext

    /// With `listsAll`, lists of nodes and tasks are not shortened.
    package init(
        _ store: ObjectStore, at now: Timestamp, for audience: Audience = Audience(), listsAll: Bool = false,
        loads: [ObjectID: NodeLoad] = [:]
    ) {
        context = ExplainContext(store: store, now: now, audience: audience, listsAll: listsAll)
        context.loads = loads
    }

    /// The services that an explanation of this name covers.
    package func services(of name: String, kind: Explanation.Kind?) throws(SwarmError) -> [Service] {
        switch try SubjectLookup(context: context).find(name, kind: kind) {
        case .service(let service): [service]
        case .stack(_, let services): services
        case .task, .node: []
        }
    }

    /// The nodes that may have refused connections of the tasks that this name covers.
    package func nodesWithEgressLists(of name: String, kind: Explanation.Kind?) throws(SwarmError) -> [Node] {
        var ids: [ObjectID] = try services(of: name, kind: kind).map(\.id)
        if case .task(let task) = try SubjectLookup(context: context).find(name, kind: kind) {
            ids = [task.serviceID ?? ""]
        }
        let tasks: [SwarmTask] = ids.flatMap(context.store.tasks(ofService:))
        return Set(tasks.filter { $0.egressList ?? $0.imposedRules?.allowTo != nil }.compactMap(\.nodeID)).sorted()
            .compactMap { context.store.nodes[$0] }
    }

    package func note(_ refusals: [Refusal], silentNodes: [String]) {
        (context.refusals, context.nodesWithoutRefusals) = (refusals, silentNodes)
    }

    /// The paths to probe for the tasks that this name covers, as ``PathNeeds/probes``.
    package func pathProbes(of name: String, kind: Explanation.Kind?) throws(SwarmError) -> [ObjectID: Set<NodePath>] {
        let store: ObjectStore = context.store
        let tasks: [SwarmTask] =
            switch try SubjectLookup(context: context).find(name, kind: kind) {
            case .service(let service): store.tasks(ofService: service.id)
            case .stack(_, let services): services.flatMap { store.tasks(ofService: $0.id) }
            case .task(let task): [task]
            case .node(let node): store.tasks(onNode: node.id).filter(context.audience.seesTask)
            }
        return PathNeeds(of: tasks, in: store).probes
    }

    package func note(_ blocked: [BlockedPath]) { context.blockedPaths = blocked }

    /// Findings that need a task's output name the task. ``TaskEvidence`` adds what its node returns.
    package func explain(
        _ name: String, kind: Explanation.Kind? = nil, autoscaling: [AutoscaleStatus] = []
    ) throws(SwarmError) -> Explanation {
        func explanation(of service: Service) -> Explanation {
            var result: Explanation = ServiceExplanation(service, context).explanation
            for status in autoscaling where status.serviceID == service.id { result.add(status, at: context.now) }
            result.verdict = context.judge.verdict(of: service).state.rawValue
            return result
        }
        func explanation(of task: SwarmTask) -> Explanation {
            var result: Explanation = TaskExplanation(task, context).explanation
            guard let service = context.store.services[task.serviceID ?? ""] else { return result }
            result.findings += EgressFindings(service: service, context: context).findings
            return result
        }
        return switch try SubjectLookup(context: context).find(name, kind: kind) {
        case .service(let service): explanation(of: service)
        case .stack(let name, let services):
            StackExplanation(name: name, services: services.map(explanation), listsAll: context.listsAll).explanation
        case .task(let task): explanation(of: task)
        case .node(let node): NodeExplanation(node: node, context: context).explanation
        }
    }
}
