import Allocation
import Reports
import Scheduling
import Store
import SwarmModel

/// Why tasks of one service have no address or no node.
struct PendingFindings {
    let context: ExplainContext

    /// All of the tasks have these requirements.
    func scheduling(_ tasks: [SwarmTask], _ requirements: [Requirement]) -> ExplainFinding {
        if let volume = context.store.volumeLeftBehind(bySidecar: tasks[0]) {
            let message: String =
                context.sentence(tasks, "waits", "wait") + " for volume \(volume.name), which is on \(volume.hostname)"
            var finding = context.finding(.problem, .scheduling, "no-suitable-node", message, tasks: tasks)
            finding.remedies = [
                "Move the volume to the partner's node with `swarmctl volume move`, or restart the partner."
            ]
            return finding
        }
        let reasons: Set<StatusReason> = Set(tasks.compactMap(\.status.reason))
        var finding: ExplainFinding
        if let reason = [StatusReason.preempting, .queued].first(where: reasons.contains) {
            let cause: String =
                reason == .queued ? " in the queue: the free resources are held" : " for preempted tasks to stop"
            let message: String = context.sentence(tasks, "waits", "wait") + cause
            finding = context.finding(.waiting, .scheduling, reason.rawValue, message, tasks: tasks)
        } else {
            finding = byFilters(tasks, requirements)
        }
        finding.details += QueueReport(context: context).lines(for: tasks[0])
        return finding
    }

    private func byFilters(_ tasks: [SwarmTask], _ requirements: [Requirement]) -> ExplainFinding {
        if case .slotNode(let node) = requirements.last {
            return StickyFindings(context: context).waiting(tasks, for: node, requirements)
        }
        if tasks.allSatisfy({ $0.status.reason == .folderNode }) {
            return FolderFindings(context: context).waiting(tasks)
        }
        if tasks.allSatisfy(\.waitsForVolumeNode) {
            let message = context.sentence(
                tasks, "waits for the node with its volumes", "wait for the nodes with their volumes")
            var finding = context.finding(.waiting, .scheduling, "volume-node", message, tasks: tasks)
            finding.details = context.lines(tasks) { "\(context.label($0)): \($0.status.err ?? "")" }
            return finding
        }
        let (serviceID, service) = (tasks[0].serviceID ?? "", context.serviceName(of: tasks[0]))
        // A global service's task can only run on the node that it was created for.
        let own = Set(tasks.compactMap(\.nodeID))
        let fits = context.nodes.fits(requirements, of: serviceID).filter { own.isEmpty || own.contains($0.node.id) }
        let suitable = fits.count { $0.unmet.isEmpty }
        let pending = context.sentence(tasks, "is pending", "are pending")
        guard own.isEmpty ? suitable == 0 : suitable < fits.count else {
            let message = "\(pending), and the scheduler has \(Wording.count(suitable, "suitable node")) now"
            return context.finding(.waiting, .scheduling, "awaits-scheduler", message, tasks: tasks)
        }
        let cause =
            own.isEmpty
            ? "no node passes every filter" : own.count == 1 ? "its node fails a filter" : "their nodes fail a filter"
        var finding = context.finding(.problem, .scheduling, "no-suitable-node", "\(pending): \(cause)", tasks: tasks)
        let groups = FilterReport(requirements: requirements, context: context).groups(fits)
        finding.nodeGroups = groups.map(\.group)
        let blockers = predecessors(of: tasks, among: fits)
        if let stopping = blockers.first(where: { !$0.isWanted }) {
            finding.severity = .waiting
            finding.details = ["\(context.labelWithNode(stopping)) keeps its reservations and ports until it stops."]
            return finding
        }
        if !blockers.isEmpty, !tasks[0].isStandby {
            finding.details = [
                "The new task must start beside the task that it replaces, which may hold what it needs."
            ]
            if tasks[0].isCanary != true {
                finding.remedies = [
                    "Stop old tasks first with \(context.update(service, "--update-order stop-first"))."
                ]
            }
        }
        // The nodes that fail the fewest filters need the smallest change.
        let nearest = Set(groups.filter { $0.unmet.count == groups[0].unmet.count }.flatMap(\.unmet))
        finding.remedies += requirements.filter(nearest.contains).map { $0.remedy(for: service, context) }
        if let partner = context.store.tasks[tasks[0].partnerID ?? ""]?.serviceName {
            finding.details.append(
                "A sidecar stays on its partner's node, and needs what that has not reserved for it.")
            finding.remedies.append("Place both again with \(context.update(partner, "--force")).")
        } else if let sidecars = tasks[0].sidecars {
            let names: String = sidecars.map(\.name).joined(separator: ", ")
            finding.details.append("Its needs include the reservations and constraints of its sidecars: \(names).")
        }
        return finding
    }

    /// The earlier tasks of the same slots that hold resources on a node whose only fault is its load.
    private func predecessors(of tasks: [SwarmTask], among fits: [NodeSurvey.Fit]) -> [SwarmTask] {
        let full = Set(fits.filter { $0.unmet.allSatisfy(\.dependsOnOtherTasks) && !$0.unmet.isEmpty }.map(\.node.id))
        let slots = Set(tasks.map(\.displayName))
        return context.store.tasks(ofService: tasks[0].serviceID ?? "").filter {
            !$0.hasEnded && $0.status.state >= .assigned && full.contains($0.nodeID ?? "")
                && slots.contains($0.displayName)
        }
    }

    func address(_ tasks: [SwarmTask]) -> ExplainFinding {
        let message = context.sentence(tasks, "waits", "wait") + " for an IP address: \(tasks[0].status.err ?? "")"
        var finding = context.finding(.problem, .network, "no-address", message, tasks: tasks)
        if let service = context.store.services[tasks[0].serviceID ?? ""] { addFullNetworks(of: service, to: &finding) }
        return finding
    }

    func addFullNetworks(of service: Service, to finding: inout ExplainFinding) {
        let store = context.store
        let isPublished = service.spec.endpointSpec?.ports?.contains { !$0.isHostMode } == true
        let attached = service.spec.attachments.map { store.networks[$0.target ?? ""] }
        for case let network? in [isPublished ? store.ingressNetwork : nil] + attached
        where !network.spec.isConfiguredByNodes {
            let name = network.spec.name
            guard let subnet = network.subnet else {
                finding.details.append("Network \(name) has no subnet, because the swarm's address pools are used up.")
                finding.remedies.append("Remove unused networks, or create \(name) again with --subnet.")
                continue
            }
            guard let usage = AddressUsage(of: network, in: store), usage.free == 0 else { continue }
            finding.details.append("Network \(name) (\(subnet)) has 0 of \(usage.capacity) addresses free.")
            finding.remedies.append(
                "Scale down or remove services on network \(name), or create it again with a larger --subnet.")
        }
    }

    /// Nil if every published port of the service has its number.
    func unnumberedPorts(of service: Service) -> ExplainFinding? {
        let count = (service.endpoint.ports ?? []).count(where: \.isDynamic)
        guard count > 0 else { return nil }
        let range = "\(PortConfig.dynamicRange.lowerBound)-\(PortConfig.dynamicRange.upperBound)"
        let message = "no number is free in \(range) for \(Wording.count(count, "published port"))"
        var finding = context.finding(.problem, .network, "no-port", message)
        finding.remedies = ["Publish the port with a number outside that range, or remove other services' ports."]
        return finding
    }
}
