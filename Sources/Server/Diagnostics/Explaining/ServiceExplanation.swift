import Orchestration
import Reports
import Store
import SwarmModel

/// Explains a service: its update, what its tasks wait for, why they ended, and where they run.
struct ServiceExplanation {
    private let service: Service
    private let survey: ServiceSurvey
    private let context: ExplainContext

    init(_ service: Service, _ context: ExplainContext) {
        (self.service, self.context) = (service, context)
        survey = ServiceSurvey(of: service, in: context.store, at: context.now)
    }

    var explanation: Explanation {
        let live = survey.liveTasks(of: service.id, in: context.store)
        let restarts = RestartFindings(context: context)
        var findings = UpdateFindings(service: service, survey: survey, context: context).findings
        findings += restarts.failures(in: survey.slots, isJob: service.spec.isJob) + restarts.finished(survey.slots)
        findings += WaitFindings(context: context).findings(live)
        findings += PrimaryFindings(service: service, context: context).findings
        findings += StopFindings(service: service, context: context).findings()
        findings += EgressFindings(service: service, context: context).findings
        let reach = ReachFindings(context: context)
        findings += reach.ports(of: live.map(\.task)) + reach.routes(of: service)
        findings += PathFindings(context: context).findings(of: context.store.tasks(ofService: service.id))
        let runs = RunFindings(service, context)
        findings += runs?.findings ?? []
        let others = [
            PendingFindings(context: context).unnumberedPorts(of: service), withoutTasks,
            service.spec.isSidecar
                ? nil
                : PlacementFindings(context: context).finding(
                    of: service, tasks: survey.slots.compactMap(\.tasks.last)),
        ]
        findings += others.compactMap(\.self) + PolicyFindings(service: service, context: context).findings
        // A service that is scaled to 0 still has its data.
        let slots: Set<Int> = Set(survey.slots.compactMap(\.tasks.last?.slot) + [1])
        findings += VolumeFindings(context: context).findings(of: service, slots: slots.sorted())
        findings += VolumeFindings(context: context).mounts(of: service)
        findings += [MetadataFinding(service: service, context: context).finding].compactMap(\.self)
        findings += UnenforcedLimit.all(of: service.spec, on: context.store.nodes.sorted).map { limit in
            var finding = context.finding(.info, .node, "limit-not-enforced", limit.message)
            finding.remedies = [limit.remedy + "."]
            return finding
        }
        return Explanation(
            kind: .service, id: service.id, name: service.spec.name, summary: runs?.summary ?? summary,
            findings: findings)
    }

    private var summary: String {
        let spec = service.spec
        let running = survey.slots.count { $0.tasks.contains { $0.isWanted && $0.status.state == .running } }
        if spec.isJob {
            let completed = survey.slots.count { $0.tasks.contains { $0.status.state == .complete } }
            let total = spec.isGlobal ? UInt64(survey.slots.count) : spec.totalCompletions
            return "\(completed) of \(Wording.count(total, "task")) completed, \(running) running"
        }
        let filled = survey.slots.count { $0.isFinished || $0.tasks.contains(where: \.isWanted) }
        let canaries = survey.canaries.isEmpty ? "" : ", and \(Wording.count(survey.canaries.count, "canary task"))"
        let serving = survey.slots.count {
            $0.tasks.contains { $0.isServing(on: context.store.nodes[$0.nodeID ?? ""]) }
        }
        let wanted: UInt64 = spec.isGlobal ? UInt64(filled) : context.store.replicas(of: spec)
        return "\(running) of \(Wording.count(wanted, "task")) running"
            + (serving < running ? ", \(serving) serving" : "") + canaries
    }

    private var withoutTasks: ExplainFinding? {
        let (spec, addresses) = (service.spec, service.spec.options.externalAddresses)
        guard addresses.isEmpty else {
            let message = "the service runs no tasks: its endpoints are addresses outside the swarm"
            return context.finding(.info, .scheduling, "external", message)
        }
        if let name = spec.options.sidecarOf {
            guard let partner = context.store.partner(of: spec) else {
                let message: String = "the sidecar has no tasks: its stack has no service \(name)"
                var finding = context.finding(.problem, .scheduling, "no-partner", message)
                finding.remedies = ["Create that service, or remove the sidecar."]
                return finding
            }
            let message: String = "the sidecar has one task beside each task of \(partner.spec.name)"
            return context.finding(.info, .scheduling, "sidecar", message)
        }
        guard !spec.isGlobal, !spec.isJob, spec.replicas == 0 else { return nil }
        var finding = context.finding(.info, .scheduling, "no-replicas", "the service is scaled to 0")
        finding.remedies = ["Start it with `swarmctl service scale \(Wording.quoted(spec.name + "=1"))`."]
        return finding
    }
}

extension ServiceSurvey {
    /// The tasks that have not ended: those of the slots, the canaries, and those that are being removed.
    func liveTasks(of service: ObjectID, in store: ObjectStore) -> [SlottedTask] {
        var live = slots.flatMap { slot in
            slot.tasks.filter { !$0.hasEnded }.map { SlottedTask(task: $0, slot: slot.tasks) }
        }
        var others = canaries
        store.forEachTask(ofService: service) { if $0.desiredState == .remove { others.append($0) } }
        others.sort { ($0.slot ?? 0, $0.id) < ($1.slot ?? 0, $1.id) }
        live += others.filter { !$0.hasEnded }.map { SlottedTask(task: $0, slot: [$0]) }
        return live
    }

    func slot(of task: SwarmTask) -> SlotHistory? { slots.first { $0.tasks.contains { $0.id == task.id } } }
}
