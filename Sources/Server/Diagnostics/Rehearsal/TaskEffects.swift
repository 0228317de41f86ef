import Admission
import Orchestration
import Reports
import Store
import SwarmCore
import SwarmModel

/// What a rehearsed change does to the tasks of one service.
struct TaskEffects {
    let name: String
    let swarm: RehearsedSwarm
    let audience: Explainer.Audience
    /// It has the store from before the change.
    let clients: ClientEvidence

    private var trace: RehearsalTrace { swarm.trace }
    private var old: Service? { trace.before.services.named(name) }

    /// `isFinal` is false if the swarm has not come to rest.
    func findings(isFinal: Bool) -> [ChangeFinding] {
        guard let service = swarm.store.services.named(name) else {
            guard trace.before.serves(name) else { return [] }
            return [finding(.harm, .removal, "service \(name) is removed, although it serves")]
        }
        let events: [ChangeFinding?] = [
            outage(of: service, isFinal: isFinal), preemption, hostPorts(of: service), restart(of: service),
        ]
        return events.compactMap(\.self) + (isFinal ? waits(of: service) : [])
    }

    private func finding(
        _ severity: ChangeFinding.Severity, _ code: ChangeFinding.Code, _ text: String, remedy: String? = nil
    ) -> ChangeFinding {
        ChangeFinding(severity, code, service: name, text, remedy: remedy)
    }

    private func outage(of service: Service, isFinal: Bool) -> ChangeFinding? {
        guard trace.interrupted.contains(name), let old else { return nil }
        guard !isFinal || swarm.store.serves(name) else {
            return finding(.harm, .stop, "service \(name) is left with no serving task")
        }
        guard clients.hasClients(old) else {
            return finding(.note, .outage, "service \(name) pauses until a new task runs, and has no known clients")
        }
        let text: String = "service \(name) has a time with no serving task"
        if let cause = cause(service) { return finding(.harm, .outage, text + cause) }
        let remedy: String =
            [trace.before, swarm.store].allSatisfy { $0.servingTasks(of: name).count > 1 }
            ? "update fewer tasks at a time (parallelism)" : "set the update order start-first, or run two replicas"
        return finding(
            .harm, .outage, text + ", because old tasks stop before new ones serve", remedy: "To avoid that, " + remedy)
    }

    /// It is nil if the update's order is the only cause.
    private func cause(_ service: Service) -> String? {
        let spec: ServiceSpec = service.spec
        if old?.id != service.id { return ", because it is removed and then created again" }
        if trace.preempted[name] != nil { return ", because it is preempted" }
        guard trace.written.contains(name), !spec.isSidecar else { return ", until a new one has started" }
        if let storage = spec.exclusiveStorage.first(where: { !hasOtherWriter($0, than: service) }) {
            return ", because \(storage) has one writer at a time"
        }
        if let place = DatabaseHandover(to: service, in: trace.before).place {
            return ", because \(place.subject) has one server at a time"
        }
        return spec.startsFirst ? ", until a new one has started" : nil
    }

    /// Uploads that a worker writes to as well are no reason against a second task.
    private func hasOtherWriter(_ storage: WritableStorage, than service: Service) -> Bool {
        storage.kind == .volume && !service.spec.hasSingleWriter
            && swarm.store.volumes.users(of: storage.source).contains {
                $0.service != service.id && $0.mount.isWritable
            }
    }

    /// Such a port belongs to one task, and no other node answers for it.
    private func hostPorts(of service: Service) -> ChangeFinding? {
        let ports: [String] = (old?.spec.endpointSpec?.ports ?? []).filter { port in
            port.isHostMode && !port.isDynamic && service.spec.endpointSpec?.ports?.contains(port) == true
        }.map { "\($0.publishedPort ?? 0)/\($0.effectiveProtocol)" }
        guard !ports.isEmpty, trace.stopped[name] != nil, !trace.interrupted.contains(name) else { return nil }
        let text: String =
            "service \(name): port \(Wording.list(ports)) in host mode does not answer on a node whose task stops"
        return finding(.harm, .port, text)
    }

    private var preemption: ChangeFinding? {
        guard let victims = trace.preempted[name] else { return nil }
        let others: Set<String> = Set(
            victims.values.compactMap { swarm.store.services[$0] }.map {
                audience.seesService($0) ? $0.spec.name : "a service of another stack"
            })
        let count: String = Wording.count(victims.count, "task")
        return finding(
            .harm, .preemption, "service \(name) gives up \(count) to make room for \(Wording.list(others.sorted()))")
    }

    private func restart(of service: Service) -> ChangeFinding? {
        guard let count = trace.stopped[name] else { return nil }
        let (former, last): ([SwarmTask], [SwarmTask]) = (
            trace.before.servingTasks(of: name), swarm.store.servingTasks(of: name)
        )
        let started: [SwarmTask] = last.filter { !trace.before.tasks.contains($0.id) }
        var text: String = "service \(name) \(started.isEmpty ? "stops" : "restarts") \(Wording.count(count, "task"))"
        // An update may choose other nodes than its rehearsal did, and that is no news.
        if !trace.written.contains(name), !started.isEmpty {
            let nodes: Set<String> = Set(started.compactMap { swarm.store.nodes[$0.nodeID ?? ""]?.displayName })
            text += " on \(Wording.list(nodes.sorted(by: Wording.precedes)))"
        }
        if let primary = former.first(where: { $0.role == .primary }), !last.contains(where: { $0.id == primary.id }) {
            text += ", and its clients must connect to a new primary"
        }
        return finding(.note, .restart, text)
    }

    /// What `explain` would say of the service afterwards.
    private func waits(of service: Service) -> [ChangeFinding] {
        let serving: Int = swarm.store.servingTasks(of: name).count
        let wanted: Int = service.spec.isGlobal ? 0 : Int(clamping: swarm.store.replicas(of: service.spec))
        let isShort: Bool = serving < min(wanted, trace.before.servingTasks(of: name).count)
        let context: ExplainContext = context(swarm.store, at: swarm.time)
        let survey: ServiceSurvey = ServiceSurvey(of: service, in: swarm.store, at: swarm.time)
        var (pending, others): ([ExplainFinding], [ExplainFinding]) = Self.waits(of: service, context)
        others += StopFindings(service: service, context: context).findings()
        if let status = service.updateStatus, status != old?.updateStatus, status.state != "completed",
            !(status.isRollback && !status.isInProgress && !status.isPaused && trace.unplaced[service.id] == nil)
        {
            // After its deadline, an update no longer shows the task that found no node.
            if pending.isEmpty, !status.isInProgress, let (store, time) = trace.unplaced[service.id],
                let then = store.services[service.id]
            {
                pending = Self.waits(of: then, self.context(store, at: time)).pending
            }
            if pending.isEmpty || !status.isInProgress {
                others += UpdateFindings(service: service, survey: survey, context: context).findings
            }
        }
        let isWaitHarm: Bool = isShort && pending.isEmpty || isSecondServer(service, context)
        var found: [ChangeFinding] =
            pending.map { finding(isShort ? .harm : .warning, .pending, from: $0) }
            + others.map { finding(isWaitHarm ? .harm : .warning, .waiting, from: $0) }
        if service.spec.isGlobal, !service.spec.isJob, survey.liveTasks(of: service.id, in: swarm.store).isEmpty {
            found.append(finding(.warning, .waiting, "service \(name) is global, but no available node suits it"))
        }
        return found
    }

    /// Such a server waits, and can take the database's files from the working one when that restarts.
    private func isSecondServer(_ service: Service, _ context: ExplainContext) -> Bool {
        guard trace.written.contains(name) else { return false }
        return context.store.containsTask(ofService: service.id) { task in
            guard case .database? = TaskWait(task, slot: [task], context) else { return false }
            return true
        }
    }

    private func context(_ store: ObjectStore, at time: Timestamp) -> ExplainContext {
        ExplainContext(store: store, now: time, audience: audience, listsAll: false)
    }

    private static func waits(of service: Service, _ context: ExplainContext)
        -> (pending: [ExplainFinding], others: [ExplainFinding])
    {
        let survey: ServiceSurvey = ServiceSurvey(of: service, in: context.store, at: context.now)
        let tasks: [SlottedTask] = survey.liveTasks(of: service.id, in: context.store).filter {
            $0.task.isWanted && $0.task.status.state < .running
        }
        let findings: WaitFindings = WaitFindings(context: context)
        return (
            findings.findings(tasks.filter { $0.task.status.state < .assigned }),
            findings.findings(tasks.filter { $0.task.status.state >= .assigned && !$0.task.isStandby })
        )
    }

    /// The message with its nearest cause and its first remedy.
    private func finding(_ severity: ChangeFinding.Severity, _ code: ChangeFinding.Code, from found: ExplainFinding)
        -> ChangeFinding
    {
        let nearest: String? = found.nodeGroups.first?.nodes.first.map { node in
            "\(node.name): " + node.checks.filter { !$0.isPassed }.map(\.detail).joined(separator: "; ")
        }
        func withoutStop(_ text: String) -> String { text.hasSuffix(".") ? String(text.dropLast()) : text }
        let cause: String = (nearest ?? found.details.first).map { " (\(withoutStop($0)))" } ?? ""
        return finding(
            severity, code, "service \(name): \(found.message)\(cause)", remedy: found.remedies.first.map(withoutStop))
    }
}
