import Reports
import Scheduling
import Store
import SwarmModel
import SwarmNode

/// Why tasks of one service wait for their tracked volumes.
struct VolumeWaitFindings {
    private let tasks: [SwarmTask]
    private let context: ExplainContext
    private let volumes: [VolumeText]

    init(_ tasks: [SwarmTask], _ context: ExplainContext) {
        (self.tasks, self.context) = (tasks, context)
        volumes = context.volumes(named: tasks.flatMap(context.volumeNames))
    }

    func finding(for wait: VolumeWait) -> ExplainFinding {
        let verbs: (singular: String, plural: String) = TaskWait.volume(wait).verbs
        var finding: ExplainFinding = context.finding(
            .waiting, .volumes, "awaits-volume", context.sentence(tasks, verbs.singular, verbs.plural), tasks: tasks)
        switch wait {
        case .dataLost: addChoices(to: &finding)
        case .needsMove: addObstacles(to: &finding)
        case .temporary:
            addDelays(to: &finding)
            addSurvey(to: &finding)
        case .arriving:
            finding.reason = "volume-arriving"
            finding.details = context.lines(tasks) { "\(context.labelWithNode($0)) starts once the move is complete." }
        }
        // The scheduler's words are all that a caller learns about another stack's volume.
        if finding.details.isEmpty {
            finding.details = context.lines(tasks) { "\(context.label($0)): \($0.status.err ?? "pending")" }
        }
        return finding
    }

    private func addChoices(to finding: inout ExplainFinding) {
        let all: [VolumeText] = volumes.filter { $0.health.isLost || $0.verdict.text != nil }
        // The last primary's node is the one to bring back first.
        let lost: [VolumeText] =
            all.filter { $0.volume.primarySince != nil } + all.filter { $0.volume.primarySince == nil }
        let open: [VolumeText] = lost.filter { $0.operation?.action != .restore && !awaitsRestore($0) }
        finding.reason = "volume-lost"
        finding.details = context.lines(lost, \.loss)
        guard !open.isEmpty || lost.isEmpty else { return }
        (finding.severity, finding.remedies) = (.problem, context.choices(for: open))
        guard let service = context.store.services[tasks[0].serviceID ?? ""], !open.isEmpty,
            !service.spec.isOneOff, !service.spec.options.placementSticky,
            context.store.lossPolicy(of: service) == .wait
        else { return }
        let label: String = "--label-add \(ServiceOptionTable.prefix)volume.on-loss=start-empty"
        finding.remedies.append(
            "If it is only a cache, always start empty with \(context.update(service.spec.name, label)).")
    }

    private func awaitsRestore(_ text: VolumeText) -> Bool {
        let verdict: LossVerdict = text.verdict
        return text.operation == nil && text.volume.restoreObstacle == nil && verdict.policy == .restore
            && (verdict.isTimed || verdict.hold == nil)
    }

    private func addDelays(to finding: inout ExplainFinding) {
        let delayed: [VolumeText] = volumes.filter { $0.verdict.text != nil }
        finding.details = context.lines(delayed, \.loss)
        finding.remedies = context.first(delayed.filter { $0.verdict.policy == .startEmpty }).map {
            "To give the data up now, run \($0.command("start-empty"))."
        }
    }

    private func addSurvey(to finding: inout ExplainFinding) {
        guard let awaited = context.store.volumes.survey?.awaitedNodes else { return }
        let names: String = context.lines(awaited) { context.nodeName($0) }.joined(separator: ", ")
        finding.details = ["The swarm was restored, and these nodes have not reported their volumes yet: \(names)."]
    }

    private func addObstacles(to finding: inout ExplainFinding) {
        finding.reason = "volume-needs-move"
        let requirements: [Requirement] = context.requirements(of: tasks[0]).filter {
            if case .slotNode = $0 { false } else { true }
        }
        let report: FilterReport = FilterReport(requirements: requirements, context: context)
        let fits: [NodeSurvey.Fit] = context.nodes.fits(requirements, of: tasks[0].serviceID ?? "")
        finding.details = context.lines(volumes) { text in
            let own: NodeSurvey.Fit? = fits.first { $0.node.id == text.volume.node && !$0.unmet.isEmpty }
            return text.place + (own.map { ": " + report.failures($0) } ?? "")
        }
        let idle: [VolumeText] = volumes.filter { $0.operation == nil }
        guard !idle.isEmpty else { return }
        let isCommand: Bool = tasks[0].options.runOf != nil
        if isCommand || idle.contains(where: \.isSticky) {
            let user: String = isCommand ? "For a one-off command, the data" : "The data of a sticky slot"
            finding.severity = .problem
            finding.remedies = context.first(idle).map { "\(user) moves only with \($0.command("move --node NODE"))." }
            return
        }
        let suitable: Set<ObjectID> = Set(fits.filter(\.unmet.isEmpty).map(\.node.id))
        let others: [(service: Service, nodes: Set<ObjectID>)] = otherUsers(of: idle)
        guard others.reduce(suitable, { $0.intersection($1.nodes) }).isEmpty else { return }
        (finding.severity, finding.reason) = (.problem, "volume-no-suitable-node")
        finding.message += others.isEmpty ? ", but no node suits" : ", but no node suits all services that use the data"
        let groups: [(unmet: [Requirement], group: Explanation.NodeGroup)] = report.groups(fits)
        finding.nodeGroups = groups.map(\.group)
        finding.details += context.lines(others) { service, nodes in
            guard context.audience.seesService(service) else { return "A service of another stack uses the data too." }
            let names: [String] = nodes.map { context.nodeName($0) }.sorted(by: Wording.precedes)
            let list: String = names.isEmpty ? "no node" : context.lines(names) { $0 }.joined(separator: ", ")
            return "\(service.spec.name) uses the data too, and can run on \(list)."
        }
        let nearest: [Requirement] = groups.filter { $0.unmet.count == groups[0].unmet.count }.flatMap(\.unmet)
        finding.remedies =
            suitable.isEmpty
            ? requirements.filter(nearest.contains).map { $0.remedy(for: context.serviceName(of: tasks[0]), context) }
            : ["Change the constraints, or add a node, so that one node suits all of these services."]
    }

    /// The other services with a task on the volumes, and the nodes that suit each.
    private func otherUsers(of volumes: [VolumeText]) -> [(service: Service, nodes: Set<ObjectID>)] {
        let ids: Set<ObjectID> = Set(volumes.flatMap(\.health.tasks).compactMap(\.serviceID))
        return ids.sorted().filter { $0 != tasks[0].serviceID }.compactMap { context.store.services[$0] }.map {
            let lasting: [Requirement] = NodeSurvey.requirements(ofNewTaskOf: $0, in: context.store).filter {
                !$0.dependsOnOtherTasks
            }
            return ($0, Set(context.nodes.fits(lasting, of: $0.id).filter(\.unmet.isEmpty).map(\.node.id)))
        }
    }
}
