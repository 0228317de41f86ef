import Jobs
import Store
import SwarmCore
import SwarmModel

/// The leader's part in requests that concern scheduled jobs.
struct JobRequests {
    let store: ObjectStore
    let time: Timestamp
    let principal: Principal

    private var edit: JobEdit { JobEdit(at: time, index: store.index, zone: principal.timeZone) }

    func perform(_ command: JobCommand) throws(SwarmError) -> ([StoreAction], CommandReply) {
        try command.validate()
        var jobs = try command.serviceIDs.map { id throws(SwarmError) in
            guard let service = visible(store.services[id]) else {
                throw SwarmError(.notFound, "service \(id) not found")
            }
            guard let job = ScheduledJob(service) else {
                let name: String = service.spec.name
                throw command.action == .alert ? JobEdit.acceptsNoAlerts(name) : JobCommand.notScheduled(name)
            }
            return job
        }
        var (numbers, overflow): ([UInt64], String?) = ([], nil)
        switch command.action {
        case .trigger: numbers = Array(try edit.trigger(&jobs).prefix(1))
        case .retry: for index in jobs.indices { numbers.append(try edit.retry(&jobs[index], run: command.run)) }
        case .cancel where command.cancelsAll == true: numbers = edit.cancelAll(of: &jobs[0])
        case .cancel: numbers = [try edit.cancel(&jobs[0], run: command.run)]
        case .alert:
            let before: RunLog = jobs[0].log
            let received = try edit.receive(command.alerts ?? [], for: &jobs[0])
            numbers = received.numbers
            if received.deferred > 0 {
                overflow =
                    "job \(jobs[0].name) has no room for \(received.deferred) of the alerts: "
                    + "\(RunLog.maximumWaitingAlerts) are waiting already. Send the notification again later"
            }
            if jobs[0].log == before { jobs = [] }
        case .refreshZone:
            jobs = jobs.compactMap { job in
                var job = job
                return edit.refreshZone(of: &job) ? job : nil
            }
        }
        let actions: [StoreAction] = try jobs.map { job throws(SwarmError) in .update(.service(try job.packed())) }
        return (actions, command.action == .refreshZone ? .done : .runs(numbers, overflow: overflow))
    }

    /// Completes the creation, update or rollback of a service with what it means for the service's runs.
    func complete(_ outcome: inout RequestHandler.Outcome, of request: ControlRequest) throws(SwarmError) {
        for (index, action) in outcome.actions.enumerated() {
            var warnings: [String] = []
            switch action {
            case .create(.service(let service)):
                outcome.actions[index] = .create(.service(try scheduled(service, request, &warnings)))
            case .update(.service(let service)):
                outcome.actions[index] = .update(.service(try scheduled(service, request, &warnings)))
            default: continue
            }
            outcome.warn(warnings)
        }
    }

    private func scheduled(
        _ service: Service, _ request: ControlRequest, _ warnings: inout [String]
    ) throws(SwarmError) -> Service {
        let old = store.services[service.id]
        let asked = Asked(request, old: old)
        let labels = JobSpecCheck.labels(of: service.spec)
        // Labels that were stored without a log of runs have no effect until one of them changes.
        let isInert = old?.runLog == nil && labels == old.map { JobSpecCheck.labels(of: $0.spec) }
        guard !labels.isEmpty, !isInert else {
            guard !asked.retries else { throw JobCommand.notScheduled(service.spec.name) }
            guard let former = old.flatMap(ScheduledJob.init) else { return service }
            var plain = service
            plain.runLog = nil
            plain.jobStatus?.jobIteration = ObjectVersion(index: former.log.lastNumber + 1)
            return plain
        }
        try JobSpecCheck.check(service.spec)
        // A job whose parent was removed can still be updated.
        if old?.runLog == nil || service.spec.parentJobNames != old?.spec.parentJobNames {
            warnings = try checkParents(of: service.spec)
        }
        var jobs = [try edit.job(service, replacing: old, findService: store.services.named)]
        if asked.retries { _ = try edit.retry(&jobs[0], run: nil) }
        if asked.runsNow { _ = try edit.trigger(&jobs) }
        return try jobs[0].packed()
    }

    /// A caller with a stack limit can name parents only within that limit.
    private func checkParents(of spec: ServiceSpec) throws(SwarmError) -> [String] {
        let stack = spec.labels?[StackLabel.namespace]
        for parent in spec.options.cronAfter {
            let name = parent.serviceName(from: stack)
            let isHidden = store.services.named(name).map { visible($0) == nil } ?? false
            guard isHidden || !principal.covers(stack: parent.stack(from: stack)) else { continue }
            let value = spec.labels?[JobSpecCheck.prefix + "after"] ?? ""
            throw JobSpecCheck.invalid(value: value, of: "after", "its parent \(name) is outside your stacks")
        }
        return try JobSpecCheck.checkParents(of: spec, isStackComplete: false) { store.services.named($0)?.spec }
    }

    private func visible(_ service: Service?) -> Service? {
        principal.covers(stack: service?.spec.labels?[StackLabel.namespace]) ? service : nil
    }

    /// How Docker's client asks for a run: with `--force`, or with the label `do=retry`.
    private struct Asked {
        var runsNow = false
        var retries = false

        init(_ request: ControlRequest, old: Service?) {
            guard case .updateService(_, _, var spec, let options) = request, let old, !options.rollback,
                options.revision == nil
            else { return }
            runsNow = spec.taskTemplate.forceUpdate ?? 0 > old.spec.taskTemplate.forceUpdate ?? 0
            retries = spec.takeAction(stored: old.spec) == .retry
        }
    }
}
