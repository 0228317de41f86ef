import Reports
import Scheduling
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// What a service's `placement.*` and `rebalance` labels do to it now.
struct PolicyFindings {
    let service: Service
    let context: ExplainContext

    private var name: String { Wording.quoted(service.spec.name) }

    var findings: [ExplainFinding] { [affinity, stickySlots, rebalancing].compactMap(\.self) }

    /// How the scheduler chooses among the eligible nodes.
    static func ranking(_ strategy: PlacementStrategy) -> String {
        switch strategy {
        case .spread:
            "The scheduler prefers the node with the fewest tasks of the service, then with the fewest in total."
        case .binpack:
            "The strategy is binpack: the scheduler prefers the node with the most CPU and memory reserved, then with "
                + "the most tasks."
        }
    }

    /// Nil if no node has reported its load. A limited caller gets no numbers, which include other stacks.
    static func load(of nodes: [Node], _ context: ExplainContext) -> String? {
        let known = nodes.compactMap { node in context.loads[node.id].map { (name: node.displayName, load: $0) } }
        guard !known.isEmpty else { return nil }
        let rule = "Ties go to the node with the lowest measured load, in steps of \(NodeLoad.stepPercent)%"
        guard !context.audience.isLimited else { return rule + "." }
        let sorted = known.sorted { ($0.load.percent, $0.name) < ($1.load.percent, $1.name) }
        let list = context.lines(sorted) { "\($0.name) (CPU \($0.load.cpu)%, memory \($0.load.memory)%)" }
        return "\(rule): \(list.joined(separator: ", "))."
    }

    private var affinity: ExplainFinding? {
        let rules = context.affinities(of: service).filter(\.dependsOnOtherTasks)
        guard !rules.isEmpty else { return nil }
        let fits = context.nodes.fits(rules, of: service.id)
        let broken = fits.filter { fit in
            fit.serviceTasks > 0 && fit.unmet.contains { $0 != .alone || fit.serviceTasks > 1 }
        }
        let message =
            broken.isEmpty
            ? "no running task breaks an affinity rule"
            : "tasks on \(Wording.count(broken.count, "node")) break an affinity rule, which only new tasks must keep"
        var finding = context.finding(.info, .placement, broken.isEmpty ? "affinity" : "affinity-broken", message)
        finding.details = rules.map { rule in
            switch rule {
            case .with(let other): "A task needs a task of \(context.serviceName(other)) on its node."
            case .avoid(let other, let isOwnRule):
                "A task shares no node with \(context.serviceName(other))"
                    + (isOwnRule ? "." : ", whose placement.avoid names this service.")
            default: "A node gets one task at most."
            }
        }
        let report = FilterReport(requirements: rules, context: context)
        finding.details += context.lines(broken) { "\($0.node.displayName): \(report.failures($0))" }
        if !broken.isEmpty, RebalanceObstacle(of: service) == nil {
            finding.remedies = ["Move those tasks with `swarmctl service rebalance \(name)`."]
        }
        return finding
    }

    private var stickySlots: ExplainFinding? {
        guard service.spec.options.placementSticky else { return nil }
        let message = "the slots are sticky: each stays on the node that holds its volumes"
        var finding = context.finding(.info, .placement, "sticky-slots", message)
        finding.details = context.lines(service.slotNodes.sorted { $0.key < $1.key }) { slot, node in
            "\(service.spec.name).\(slot): \(context.nodeName(node))"
                + (context.store.nodes.contains(node) ? "" : " (removed)")
        }
        return finding
    }

    private var rebalancing: ExplainFinding? {
        let moving = context.store.tasks(ofService: service.id).filter { $0.activeMove != nil }.sortedByName
        let failures = (service.placementState?.moveFailures ?? [:]).sorted { $0.key < $1.key }
        let isAutomatic = service.spec.options.rebalance
        guard isAutomatic || !moving.isEmpty || !failures.isEmpty else { return nil }
        var finding: ExplainFinding
        if !moving.isEmpty {
            let message = context.sentence(moving, "is", "are") + " moving to another node"
            finding = context.finding(.waiting, .placement, "rebalancing", message, tasks: moving)
            finding.details = context.lines(moving) {
                "\(context.label($0)): \(context.nodeName($0.move?.source)) to \(context.nodeName($0.move?.target))"
            }
        } else if let obstacle = RebalanceObstacle(of: service) {
            finding = context.finding(.info, .placement, "rebalance-held", "no task is moved: \(obstacle.reason)")
        } else if failures.isEmpty {
            finding = context.finding(.info, .placement, "rebalance", "tasks move to nodes that join or return")
        } else {
            let message = "moves to \(Wording.count(failures.count, "node")) have failed"
            finding = context.finding(.info, .placement, "rebalance-failed", message)
            finding.remedies = ["Fix the cause, and try again with `swarmctl service rebalance \(name)`."]
        }
        finding.details += context.lines(failures) { node, failure in
            let retry = RebalanceRules.retryTime(after: failure)
            let next = isAutomatic && retry > context.now ? " The next try is in \(context.left(until: retry))." : ""
            return "\(Wording.count(failure.count, "move")) to \(context.nodeName(node)) failed, the last "
                + "\(context.ago(failure.time)): \(context.shown(failure.reason)).\(next)"
        }
        return finding
    }
}

/// Why tasks of sticky slots have not started on the node that holds their volumes.
struct StickyFindings {
    let context: ExplainContext

    /// All of the tasks wait for this node, and have these requirements.
    func waiting(_ tasks: [SwarmTask], for id: ObjectID, _ requirements: [Requirement]) -> ExplainFinding {
        let (node, service) = (context.nodeName(id), context.serviceName(of: tasks[0]))
        let waits = context.sentence(tasks, "waits", "wait") + " for node \(node), which holds the slot's volumes"
        let fit = context.nodes.fits(requirements, of: tasks[0].serviceID ?? "", on: id).first
        var finding = context.finding(.problem, .scheduling, "sticky-node", waits, tasks: tasks)
        finding.nodeID = id
        if let fit {
            guard !fit.unmet.isEmpty else {
                finding.severity = .waiting
                finding.details = ["A task starts there once the slot's last task has stopped."]
                return finding
            }
            finding.details = ["\(node): \(FilterReport(requirements: requirements, context: context).failures(fit))"]
            finding.remedies = fit.unmet.map {
                $0 == .availability ? "Bring \(node) back, or make it active." : $0.remedy(for: service, context)
            }
        } else {
            finding.details = ["The node has been removed from the swarm."]
        }
        // Moving the other service's tasks loses nothing.
        if let fit, fit.unmet.allSatisfy({ if case .avoid = $0 { true } else { false } }) { return finding }
        let tracked: [String] = context.volumeNames(of: tasks[0])
        guard tracked.isEmpty else {
            finding.remedies += context.volumes(named: tracked).prefix(1).flatMap {
                $0.health.isLost ? $0.choices : ["Move the slot with its data: \($0.command("move --node NODE"))."]
            }
            return finding
        }
        let slot: String = "\(Wording.quoted(service)) \(tasks[0].slot ?? 0)"
        if let remedy = rejoining(of: id, slot: slot) { finding.remedies.insert(remedy, at: 0) }
        finding.remedies.append(
            "To start on another node WITHOUT those volumes, run `swarmctl service reassign \(slot)`.")
        return finding
    }

    /// A machine that joins again, or that the swarm is restored on, has a new ID, but still has the slot's volumes.
    private func rejoining(of id: ObjectID, slot: String) -> String? {
        guard let old = context.store.nodes[id] else {
            return
                "If that machine has joined again, run `swarmctl service reassign --node ID \(slot)` with its new ID."
        }
        guard old.status.state != "ready" else { return nil }
        let new: Node? = context.store.nodes.sorted.first {
            $0.status.state == "ready" && $0.displayName == old.displayName
        }
        return new.map {
            "A node with this host name has the new ID \($0.id). If it is the same machine, run "
                + "`swarmctl service reassign --node \($0.id) \(slot)`."
        }
    }
}
