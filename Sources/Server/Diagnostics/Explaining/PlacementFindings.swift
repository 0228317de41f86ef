import Reports
import Scheduling
import Store
import SwarmModel

/// Why tasks run where they do. The scheduler records no decisions, so this describes the nodes as they are now.
struct PlacementFindings {
    private static let caveat = "Past scheduling decisions are not recorded; this is how the nodes compare now."

    let context: ExplainContext

    /// Nil for a replicated service that has no task on a node.
    func finding(of service: Service, tasks: [SwarmTask]) -> ExplainFinding? {
        let all = NodeSurvey.requirements(ofNewTaskOf: service, in: context.store)
        let lasting = all.filter { !$0.dependsOnOtherTasks }
        let fits = context.nodes.fits(lasting, of: service.id)
        let groups = FilterReport(requirements: lasting, context: context).groups(fits)
        let eligible = fits.count { $0.unmet.isEmpty }
        let used = fits.filter { $0.serviceTasks > 0 }
        if service.spec.isGlobal, eligible == 0, tasks.isEmpty {
            var finding = context.finding(.problem, .placement, "no-eligible-node", "no node is eligible for a task")
            finding.nodeGroups = groups.map(\.group)
            finding.remedies = (groups.first?.unmet ?? []).map { $0.remedy(for: service.spec.name, context) }
            return finding
        }
        guard !used.isEmpty else { return nil }
        let eligibility = "\(eligible) of \(Wording.count(fits.count, "node")) \(eligible == 1 ? "is" : "are") eligible"
        let message =
            service.spec.isGlobal
            ? "each eligible node gets one task, and \(eligibility)"
            : "the tasks are on \(Wording.count(used.count, "node")), and \(eligibility)"
        var finding = context.finding(.info, .placement, "placement", message)
        finding.nodeGroups = groups.map(\.group)
        guard !service.spec.isGlobal else { return finding }
        let counts = used.map { (name: $0.node.displayName, count: $0.serviceTasks) }
        finding.details = ["Tasks per node: \(list(counts))."] + preferences(service.spec.taskTemplate, fits)
        finding.details += lastChoices(fits)
        if service.spec.options.placementStrategy == .binpack {
            finding.details.append(PolicyFindings.ranking(.binpack))
        }
        let candidates = fits.filter(\.unmet.isEmpty).map(\.node)
        finding.details += [PolicyFindings.load(of: candidates, context)].compactMap(\.self)
        let open = context.nodes.fits(all + context.affinities(of: service), of: service.id).filter {
            $0.unmet.isEmpty && $0.failures == 0
        }
        if let fewest = open.map(\.serviceTasks).min(), let most = used.map(\.serviceTasks).max(), most - fewest > 1,
            service.spec.taskTemplate.placement?.preferences?.isEmpty != false, RebalanceObstacle(of: service) == nil,
            !service.spec.options.rebalance, service.volumeSharing != .together
        {
            finding.details.append("The spread is uneven. Running tasks do not move when a node joins or returns.")
            finding.remedies = [
                "Spread them with `swarmctl service rebalance \(Wording.quoted(service.spec.name))`, or keep them "
                    + "spread with \(context.update(service.spec.name, "--rebalance"))."
            ]
        }
        return finding
    }

    /// Nil for a task that has no node or has ended.
    func finding(of task: SwarmTask) -> ExplainFinding? {
        guard task.status.state >= .assigned, !task.hasEnded else { return nil }
        let all = context.requirements(of: task)
        // The task itself makes its node fail `alone`, and uses up resources there.
        let lasting = all.filter { requirement in
            switch requirement {
            case .with, .avoid: true
            default: !requirement.dependsOnOtherTasks
            }
        }
        let fits = context.nodes.fits(lasting, of: task.serviceID ?? "")
        guard let own = fits.first(where: { $0.node.id == task.nodeID }) else { return nil }
        let report = FilterReport(requirements: lasting, context: context)
        let (node, eligible) = (own.node.displayName, fits.count { $0.unmet.isEmpty })
        let isGlobal = task.slot == nil
        let message =
            if !own.unmet.isEmpty {
                "\(node) would not get this task now: \(report.failures(own))"
            } else if isGlobal {
                "the task is on \(node) because a global service has one on each eligible node"
            } else if all.contains(.slotNode(own.node.id)) {
                "the task is on \(node) because its slot is sticky"
            } else if let home = context.store.boundHome(of: task) {
                "the task is on \(node) because its service has written to \(home.subject) there"
            } else if let claim = task.volumeClaims?.first {
                "the task is on \(node) because volume \(claim.name) is \(task.volumeWait == nil ? "" : "moving ")there"
            } else if let move = task.move, move.target == own.node.id {
                "rebalancing moved the slot from \(context.nodeName(move.source)) to \(node)"
            } else if task.volumeNode == own.node.id {
                "the task is on \(node) because its slot's volumes are there"
            } else if eligible == 1 {
                "\(node) is the only eligible node"
            } else {
                "\(node) is one of \(eligible) eligible nodes"
            }
        var finding = context.finding(.info, .placement, "placement", message)
        finding.details = report.checks(own).filter { $0.isPassed && $0.filter != Requirement.availability.filter }
            .map { "Met: \($0.detail)." }
        guard !isGlobal else { return finding }
        finding.details += preferences(task.spec, fits, own: own.node)
        let others = fits.filter { $0.unmet.isEmpty && $0.node.id != own.node.id }.map(\.serviceTasks)
        if let fewest = others.min(), let most = others.max() {
            let range = fewest == most ? "\(most)" : "\(fewest) to \(most)"
            finding.details += [
                PolicyFindings.ranking(task.options.placementStrategy),
                "Tasks of the service: \(own.serviceTasks) on \(node), \(range) on each other eligible node.",
            ]
            let candidates = fits.filter(\.unmet.isEmpty).map(\.node)
            finding.details += [PolicyFindings.load(of: candidates, context)].compactMap(\.self)
        }
        finding.details += lastChoices(fits) + [Self.caveat]
        finding.nodeGroups = report.groups(fits).map(\.group)
        return finding
    }

    private func preferences(_ spec: TaskSpec, _ fits: [NodeSurvey.Fit], own: Node? = nil) -> [String] {
        (spec.placement?.preferences ?? []).map { preference in
            let descriptor = preference.spread?.spreadDescriptor ?? ""
            func group(_ node: Node) -> String? {
                NodeSurvey.spreadValue(of: node, for: preference).map { $0.isEmpty ? "no label" : "\"\($0)\"" }
            }
            var counts: [String: Int] = [:]
            for fit in fits where fit.unmet.isEmpty || fit.serviceTasks > 0 {
                guard let name = group(fit.node) else {
                    return "The preference \(descriptor) is ignored: only node.labels.* and engine.labels.* spread."
                }
                counts[name, default: 0] += fit.serviceTasks
            }
            let home = own.flatMap(group).map { " This node has \($0)." } ?? ""
            return "Tasks are spread over \(descriptor): \(list(counts.map { ($0.key, $0.value) })).\(home)"
        }
    }

    private func lastChoices(_ fits: [NodeSurvey.Fit]) -> [String] {
        let failing = fits.filter { $0.failures > 0 }.map { (name: $0.node.displayName, count: $0.failures) }
        return failing.isEmpty ? [] : ["Nodes with repeated failures of the service are chosen last: \(list(failing))."]
    }

    /// `node2 (3), node1 (1)`
    private func list(_ counts: [(name: String, count: Int)]) -> String {
        let sorted = counts.sorted { $0.count != $1.count ? $0.count > $1.count : Wording.precedes($0.name, $1.name) }
        return context.lines(sorted) { "\($0.name) (\($0.count))" }.joined(separator: ", ")
    }
}

extension NodeSurvey {
    static func requirements(ofNewTaskOf service: Service, in store: ObjectStore) -> [Requirement] {
        requirements(of: .template(of: service, in: store))
    }
}
