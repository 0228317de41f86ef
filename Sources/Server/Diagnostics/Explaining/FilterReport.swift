import Reports
import Scheduling
import SwarmModel

/// Puts the scheduler's verdicts on nodes into words and numbers.
struct FilterReport {
    let requirements: [Requirement]
    let context: ExplainContext

    /// Groups the nodes that fail by the set of filters that they fail. Groups that fail the fewest come first.
    func groups(_ fits: [NodeSurvey.Fit]) -> [(unmet: [Requirement], group: Explanation.NodeGroup)] {
        let groups = Dictionary(grouping: fits.filter { !$0.unmet.isEmpty }, by: \.unmet).map { unmet, members in
            let nodes = context.first(ordered(members)).map { fit in
                Explanation.NodeChecks(id: fit.node.id, name: fit.node.displayName, checks: checks(fit))
            }
            let title = unmet.map(\.failure).joined(separator: "; ")
            return (unmet: unmet, group: Explanation.NodeGroup(title: title, count: members.count, nodes: nodes))
        }
        return groups.sorted {
            ($0.unmet.count, $1.group.count, $0.group.title) < ($1.unmet.count, $0.group.count, $1.group.title)
        }
    }

    /// The nodes that have the most of a missing resource come first, because a short list should show the best case.
    private func ordered(_ fits: [NodeSurvey.Fit]) -> [NodeSurvey.Fit] {
        let keyed = fits.map { fit in (fit: fit, free: fit.unmet.lazy.compactMap { free($0, fit.node) }.first ?? 0) }
        return keyed.sorted { left, right in
            left.free != right.free
                ? left.free > right.free : Wording.precedes(left.fit.node.displayName, right.fit.node.displayName)
        }.map(\.fit)
    }

    func checks(_ fit: NodeSurvey.Fit) -> [Explanation.Check] {
        let unmet: Set<Requirement> = Set(fit.unmet)
        return requirements.map { requirement in
            let isPassed = !unmet.contains(requirement)
            var check = Explanation.Check(
                filter: requirement.filter, isPassed: isPassed, detail: detail(requirement, fit, isPassed: isPassed))
            switch requirement {
            case .nanoCPUs(let asked), .memory(let asked), .generic(_, let asked):
                (check.asked, check.free) = (asked, free(requirement, fit.node))
            default: break
            }
            return check
        }
    }

    /// The details of the filters that the node fails, in one line.
    func failures(_ fit: NodeSurvey.Fit) -> String {
        fit.unmet.map { detail($0, fit, isPassed: false) }.joined(separator: "; ")
    }

    /// The free amount would show a limited caller what other stacks reserve.
    private func free(_ requirement: Requirement, _ node: Node) -> Int64? {
        context.audience.isLimited ? nil : context.nodes.free(for: requirement, on: node.id)
    }

    private func detail(_ requirement: Requirement, _ fit: NodeSurvey.Fit, isPassed: Bool) -> String {
        let (node, offer) = (fit.node, fit.node.description.resources)
        func amounts(_ asked: String, of total: Int64?, _ format: (Int64) -> String) -> String {
            let all = format(total ?? 0)
            guard let free = free(requirement, node) else {
                return "needs \(asked), \(isPassed ? "enough" : "too little") of \(all) is free"
            }
            return "needs \(asked), \(format(free)) of \(all) is free"
        }
        switch requirement {
        case .availability where node.status.state == "ready" && node.description.isRuntimeUnresponsive:
            return node.description.runtimeProblem ?? ""
        case .availability:
            guard node.status.state != "ready" else { return "availability is \(node.spec.availability)" }
            return "status is \(node.status.state)" + (node.status.message.map { " (\($0))" } ?? "")
        case .nanoCPUs(let asked): return amounts("\(Wording.cpus(asked)) CPU", of: offer.nanoCPUs, Wording.cpus)
        case .memory(let asked):
            return amounts("\(Wording.bytes(asked)) of memory", of: offer.memoryBytes, Wording.bytes)
        case .generic(let kind, let asked):
            return amounts("\(asked) \(kind)", of: offer.genericCounts[kind]) { String($0) }
        case .devices(let claims): return deviceDetail(claims, on: node, isPassed: isPassed)
        case .plugin(let plugin):
            return "\(plugin.type.lowercased()) driver \(plugin.name) is \(isPassed ? "" : "not ")installed"
        case .runtime(let name): return "the runtime \(name) is \(isPassed ? "" : "not ")configured"
        case .constraint(let text):
            guard let constraint = try? PlacementConstraint(text) else { return "the constraint \(text) is invalid" }
            return "needs \(text), \(constraint.actualValue(on: node))"
        case .platform(let platforms):
            let wanted = platforms.map(\.text).joined(separator: " or ")
            return "needs \(wanted), the node is \(node.description.platform.text)"
        case .hostPort(let port):
            guard !isPassed else { return "no task publishes port \(port.text)" }
            let holder = holder(of: port, on: node).map { "task \(context.label($0))" } ?? "another task"
            return "\(holder) publishes port \(port.text)"
        case .maxReplicas(let limit):
            return "has \(Wording.count(fit.serviceTasks, "task")) of the service, the limit is \(limit)"
        case .with(let service):
            return "needs a task of \(context.serviceName(service)), and has \(isPassed ? "one" : "none")"
        case .avoid(let service, _):
            return "must have no task of \(context.serviceName(service)), and has \(isPassed ? "none" : "one")"
        case .alone: return "has \(Wording.count(fit.serviceTasks, "task")) of the service, which avoids itself"
        case .volume(let name): return "needs the volume \(name), and has \(isPassed ? "it" : "none")"
        case .slotNode(let id): return "the slot's volumes are on \(context.nodeName(id))"
        }
    }

    private func deviceDetail(_ claims: [DeviceClaim], on node: Node, isPassed: Bool) -> String {
        let offered: [OfferedDevice] = node.description.devices ?? []
        let isThere: Bool = offered.choose(claims, from: offered.units) != nil
        let state: String = isPassed ? "are free" : isThere ? "other tasks have reserved" : "the node does not have"
        return "needs the devices \(claims.text), which \(state)"
    }

    private func holder(of port: PortConfig, on node: Node) -> SwarmTask? {
        context.nodes.holders(on: node.id).first { task in
            task.hostModePorts.contains { $0.text == port.text } && context.audience.seesTask(task)
        }
    }
}
