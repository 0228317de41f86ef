import Reports
import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Explains a node: its state, what keeps tasks off it, its drain and its reservations.
struct NodeExplanation {
    let node: Node
    let context: ExplainContext

    private var word: String { Wording.quoted(node.displayName) }

    var explanation: Explanation {
        let holders = context.nodes.holders(on: node.id).filter { !$0.isAttachment && context.audience.seesTask($0) }
        var findings = [state, reachability, runtime, availability(isEmpty: holders.isEmpty)].compactMap(\.self)
        findings += pressures
        findings += PathFindings(context: context).findings(of: holders)
        if node.spec.availability == "drain" { findings += DrainFindings(node: node, context: context).findings }
        findings += VolumeFindings(context: context).findings(of: node)
        findings += [refusedTasks].compactMap(\.self) + services + [reservations(holders)]
        let running = holders.count { $0.status.state == .running }
        let tasks = Wording.count(running, "task") + (context.audience.isLimited ? " of your stacks" : "")
        let summary =
            "\(node.spec.role), \(node.status.state), availability \(node.spec.availability), "
            + "\(tasks) \(node.isDown ? "last reported as running" : "running")"
        return Explanation(kind: .node, id: node.id, name: node.displayName, summary: summary, findings: findings)
    }

    private var state: ExplainFinding? {
        guard node.status.state != "ready" else { return nil }
        let cause = node.status.message.map { ": \($0)" } ?? ""
        var finding =
            node.isDown
            ? context.finding(.problem, .node, "node-down", "the node is down\(cause)")
            : context.finding(.waiting, .node, "node-not-responding", "the node is not responding\(cause)")
        finding.details = [
            node.isDown
                ? "It gets no tasks, and those of replicated services are replaced on other nodes."
                : "It gets no new tasks. Its tasks are replaced only if it is marked down.",
            "A service with reschedule.after has its tasks replaced after that time instead.",
        ]
        if context.store.volumes.owned(by: node.id).contains(where: { context.audience.seesStack($0.stack) }) {
            finding.details.append("A task whose volume is here waits for it, unless volume.on-loss is start-empty.")
        }
        let address = node.status.addr.map { " (\($0))" } ?? ""
        finding.remedies = ["Check that the machine\(address) is up, and run `swarmctl doctor` on it."]
        if node.isDown {
            let demotion = node.spec.role == "manager" ? "`swarmctl node demote \(word)` and " : ""
            finding.remedies.append("If it will not return, run \(demotion)`swarmctl node rm \(node.id)`.")
        }
        return finding
    }

    private var reachability: ExplainFinding? {
        guard node.managerStatus?.reachability == "unreachable" else { return nil }
        let managers = context.store.nodes.count { $0.managerStatus != nil }
        let reachable = context.store.nodes.count { $0.managerStatus?.reachability == "reachable" }
        var finding = context.finding(.problem, .node, "manager-unreachable", "the leader cannot reach this manager")
        finding.details = ["Reachable managers: \(reachable) of \(managers). Changes need \(managers / 2 + 1)."]
        finding.remedies = ["`swarmctl doctor --cluster` checks the paths between the nodes."]
        return finding
    }

    private var pressures: [ExplainFinding] {
        (node.isDown ? [] : node.description.pressures).map { kind in
            let message = "the node is under \(kind.rawValue) pressure: \(node.description[kind] ?? "")"
            var finding = context.finding(.problem, .node, kind.rawValue + "-pressure", message)
            finding.details = ["It keeps its tasks, and gets new ones only if no other node suits them."]
            finding.remedies = ["On that node, \(kind.remedy). `swarmctl doctor` there names the largest."]
            return finding
        }
    }

    private var runtime: ExplainFinding? {
        guard node.status.state == "ready", let problem = node.description.runtimeProblem else { return nil }
        let message = "the node keeps its tasks and gets no new ones, because \(problem)"
        guard node.description.runtimeFault == nil else {
            var finding = context.finding(.problem, .node, "runtime-fault", message)
            finding.remedies = ["Repair containerd or runc on that node. `swarmctl doctor` there says how."]
            return finding
        }
        var finding = context.finding(.problem, .node, "runtime-unresponsive", message)
        finding.remedies = ["swarmd restarts a hung containerd of its own. If this lasts, run `swarmctl doctor` there."]
        return finding
    }

    private func availability(isEmpty: Bool) -> ExplainFinding? {
        guard node.spec.availability != "active" else {
            guard isEmpty, runtime == nil, pressures.isEmpty, node.status.state == "ready" else { return nil }
            var finding = context.finding(.info, .node, "node-idle", "the node accepts tasks")
            finding.details = ["Running tasks do not move to a node that joins or returns."]
            finding.remedies = ["Spread a service again with `swarmctl service update --force SERVICE`."]
            return finding
        }
        let isPaused = node.spec.availability == "pause"
        let effect = isPaused ? "keeps its tasks and gets no new ones" : "gets no tasks"
        let message = "the node \(effect), because its availability is \(node.spec.availability)"
        var finding = context.finding(.info, .node, isPaused ? "node-paused" : "node-drained", message)
        finding.remedies = ["Let it take tasks with `swarmctl node update --availability active \(word)`."]
        return finding
    }

    /// The filters that the node fails, other than its availability, which has its own finding.
    private func failures(_ all: [Requirement], of service: ObjectID) -> (text: String, recentFailures: Int) {
        let requirements = all.filter { $0 != .availability }
        guard let fit = context.nodes.fits(requirements, of: service, on: node.id).first else { return ("", 0) }
        return (FilterReport(requirements: requirements, context: context).failures(fit), fit.failures)
    }

    private var refusedTasks: ExplainFinding? {
        struct Need: Hashable {
            var service: ObjectID
            var requirements: [Requirement]
        }
        var pending: [Need: [SwarmTask]] = [:]
        context.store.forEachPendingTask { task in
            guard task.isWanted, task.nodeID ?? node.id == node.id, context.audience.seesTask(task) else { return }
            let need = Need(service: task.serviceID ?? "", requirements: context.requirements(of: task))
            pending[need, default: []].append(task)
        }
        var (lines, tasks): ([String], [SwarmTask]) = ([], [])
        for (need, waiting) in pending {
            var text = failures(need.requirements, of: need.service).text
            // These tasks wait only for the node to be ready and active.
            if text.isEmpty, let fit = context.nodes.fits([.availability], of: need.service, on: node.id).first {
                text = FilterReport(requirements: [.availability], context: context).failures(fit)
            }
            guard !text.isEmpty else { continue }
            lines.append("\(context.serviceName(of: waiting[0])) (\(waiting.count) pending): \(text)")
            tasks += waiting
        }
        guard !tasks.isEmpty else { return nil }
        let message = "the node cannot take \(Wording.count(tasks.count, "pending task"))"
        var finding = context.finding(.info, .scheduling, "refuses-pending-tasks", message, tasks: tasks.sortedByName)
        finding.details = context.lines(lines.sorted()) { $0 }
        finding.remedies = ["`swarmctl explain SERVICE` compares all nodes, and gives remedies."]
        return finding
    }

    /// The services that exclude the node, and those that choose it last.
    private var services: [ExplainFinding] {
        var (excluded, failing): ([String], [String]) = ([], [])
        for service in context.store.services.sorted where context.audience.seesService(service) {
            let lasting = NodeSurvey.requirements(ofNewTaskOf: service, in: context.store).filter {
                !$0.dependsOnOtherTasks
            }
            let (text, recent) = failures(lasting, of: service.id)
            if !text.isEmpty { excluded.append("\(service.spec.name): \(text)") }
            if recent > 0 {
                let period = Wording.duration(NodeSurvey.failurePeriod)
                failing.append("\(service.spec.name): \(recent) tasks failed here in the last \(period)")
            }
        }
        let groups = [
            (excluded, "excluded-by-services", "the node is not eligible for"),
            (failing, "repeated-failures", "the node is the last choice for"),
        ]
        return groups.filter { !$0.0.isEmpty }.map { lines, reason, text in
            var finding = context.finding(.info, .placement, reason, "\(text) \(Wording.count(lines.count, "service"))")
            finding.details = context.lines(lines.sorted()) { $0 }
            return finding
        }
    }

    private func reservations(_ holders: [SwarmTask]) -> ExplainFinding {
        let offer = node.description.resources
        func reserved(_ amount: (Resources) -> Int64?) -> Int64 {
            holders.reduce(0) { $0.saturatingSubtract(-max(amount($1.bookedResources ?? Resources()) ?? 0, 0)) }
        }
        var totals = [
            "\(Wording.cpus(reserved(\.nanoCPUs))) of \(Wording.cpus(offer.nanoCPUs ?? 0)) CPU",
            "\(Wording.bytes(reserved(\.memoryBytes))) of \(Wording.bytes(offer.memoryBytes ?? 0)) of memory",
        ]
        for (kind, count) in offer.genericCounts.sorted(by: { $0.key < $1.key }) {
            let devices = Set(holders.flatMap { $0.devices ?? [] }).count { $0.hasPrefix(kind + "=") }
            totals.append("\(devices > 0 ? Int64(devices) : reserved { $0.genericCounts[kind] }) of \(count) \(kind)")
        }
        func size(_ task: SwarmTask) -> (Int64, Int64) {
            (task.spec.reservedResources.memoryBytes ?? 0, task.spec.reservedResources.nanoCPUs ?? 0)
        }
        let reserving = holders.filter { !holdings(of: $0).isEmpty }.sortedByName.sorted { size($0) > size($1) }
        let subject = context.audience.isLimited ? "your stacks' tasks" : "tasks"
        let message = "\(subject) reserve \(totals.joined(separator: ", "))"
        var finding = context.finding(.info, .reservations, "reservations", message, tasks: reserving)
        finding.details = context.lines(reserving) {
            "\(context.label($0))\($0.isWanted ? "" : " (stopping)"): \(holdings(of: $0).joined(separator: ", "))"
        }
        return finding
    }

    private func holdings(of task: SwarmTask) -> [String] {
        NodeSurvey.requirements(of: task).compactMap { requirement in
            switch requirement {
            case .nanoCPUs(let amount): "\(Wording.cpus(amount)) CPU"
            case .memory(let amount): "\(Wording.bytes(amount)) of memory"
            case .generic(let kind, let count): "\(count) \(kind)"
            case .devices(let claims): task.devices?.joined(separator: ", ") ?? claims.text
            case .hostPort(let port): "port \(port.text)"
            default: nil
            }
        }
    }
}

extension [SwarmTask] {
    var sortedByName: [SwarmTask] {
        sorted { ($0.serviceName ?? "", $0.slot ?? 0, $0.id) < ($1.serviceName ?? "", $1.slot ?? 0, $1.id) }
    }
}
