import Jobs
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A diamond of scheduled jobs whose tasks sometimes fail, with redeployments, triggers, retries, cancellations,
/// repeated alerts and far clock jumps.
struct JobWorkload: Workload {
    private static let stack = "jobs"
    private static let graph = ["a": "", "b": "a", "c": "a", "d": "b,c"]
    /// Instants in a row for which the whole graph must succeed once the faults are over.
    private static let cleanRuns = 3

    private var check = JobRunCheck(period: .seconds(2))
    private var jump: (node: Int, nanoseconds: Int64)?
    private var hasRecovered = false

    func owns(_ service: Service) -> Bool { service.spec.labels?[StackLabel.namespace] == Self.stack }
    func replacesRestCheck(of service: Service) -> Bool { owns(service) }

    mutating func act(in world: inout World, through manager: Int) throws(Violation) {
        endTasks(in: &world, chance: 700, failures: 150)
        let jobs = jobs(in: world.checker.truth)
        guard jobs.count == Self.graph.count else { return try createOne(in: &world, through: manager) }
        let service = jobs[world.below(jobs.count)].service
        switch world.below(12) {
        case 0, 1: try update(service, labels: [:], in: &world, through: manager)
        case 2, 3, 4:
            let command = JobCommand(world.below(3) == 0 ? .trigger : .retry, serviceIDs: [service.id])
            if let request = try? LeaderCommand.job(command).request() { try world.ask(manager, .other, request) }
        case 5 where jump == nil:
            let nanoseconds = world.milliseconds(70_000...4_000_000) * (world.below(2) == 0 ? 1 : -1)
            world.note("\(world.nodes[manager].id): the wall clock jumps by \(nanoseconds / 1_000_000_000) s")
            world.nodes[manager].skew += nanoseconds
            jump = (manager, nanoseconds)
        case 5, 6: correctClock(in: &world)
        case 7:
            var command = JobCommand(.cancel, serviceIDs: [service.id])
            command.cancelsAll = world.below(3) == 0
            if let request = try? LeaderCommand.job(command).request() { try world.ask(manager, .other, request) }
        case 8, 9:
            var command = JobCommand(.alert, serviceIDs: [jobs[0].service.id])
            let body: JSONValue = ["alerts": [alert(in: &world), alert(in: &world)]]
            command.alerts = try? Alert.list(inNotification: Array(body.compact.utf8))
            if let request = try? LeaderCommand.job(command).request() { try world.ask(manager, .other, request) }
        default: break
        }
    }

    mutating func observe(_ before: ObjectStore, _ after: ObjectStore, in world: inout World) throws(Violation) {
        for change in try check.observe(jobs(in: after), in: after) { world.note(change) }
        if !world.isCalm { check.forgetStreak() }
        if check.hasStreak(of: Self.stack + "_d", length: Self.cleanRuns) { hasRecovered = true }
    }

    mutating func windDown(in world: inout World, through leader: Int) throws(Violation) {
        correctClock(in: &world)
        endTasks(in: &world, chance: 1000, failures: 0)
        try createOne(in: &world, through: leader)
        guard hasRecovered, let root = world.checker.truth.services.named(Self.stack + "_a"),
            !root.spec.options.cronSuspend
        else { return }
        try update(root, labels: [JobSpecCheck.prefix + "suspend": "true"], in: &world, through: leader)
    }

    func unsettled(_ store: ObjectStore) -> String? {
        guard store.services.named(Self.stack + "_a")?.spec.options.cronSuspend == true else {
            return "the graph has not succeeded for \(Self.cleanRuns) instants in a row"
        }
        for job in jobs(in: store) {
            if let run = job.log.runs.first(where: { !$0.state.isFinished }) { return "\(job.name) has \(run)" }
            if let task = store.tasks(ofService: job.service.id).first(where: { !$0.status.state.isTerminal }) {
                return "task \(task.id) of \(job.name) outlives its run"
            }
        }
        return check.missingChildRun(jobs(in: store))
    }

    private func jobs(in store: ObjectStore) -> [ScheduledJob] {
        Self.graph.keys.sorted().compactMap { store.services.named("\(Self.stack)_\($0)").flatMap(ScheduledJob.init) }
    }

    /// One of six firings or its resolution, so that reports repeat and come out of order.
    private func alert(in world: inout World) -> JSONValue {
        let hour: String = "2026-01-01T0\(world.below(2))"
        let status: String = world.below(4) == 0 ? "resolved" : "firing"
        let name: String = "alert\(world.below(3))"
        return [
            "status": .string(status), "labels": ["alertname": .string(name)],
            "startsAt": .string(hour + ":00:00Z"), "endsAt": .string(hour + ":30:00Z"),
        ]
    }

    /// In any order, as Docker's client does.
    private func createOne(in world: inout World, through manager: Int) throws(Violation) {
        let store = world.checker.truth
        let missing = Self.graph.sorted { $0.key < $1.key }.filter {
            store.services.named("\(Self.stack)_\($0.key)") == nil
        }
        guard !missing.isEmpty else { return }
        let (key, parents) = missing[world.below(missing.count)]
        var options = parents.isEmpty ? ["schedule": "@every 2s"] : ["after": parents]
        options["overlap"] = OverlapPolicy.allCases[world.below(3)].rawValue
        if parents.isEmpty, options["overlap"] != "replace" { options["alerts"] = "true" }
        options["history"] = world.below(2) == 0 ? "4" : "20"
        options["timeout"] = world.below(2) == 0 ? "4s" : "off"
        var spec = ServiceSpec(name: "\(Self.stack)_\(key)", labels: [StackLabel.namespace: Self.stack])
        for (option, value) in options { spec.labels?[JobSpecCheck.prefix + option] = value }
        spec.taskTemplate.containerSpec = ContainerSpec(image: "busybox")
        spec.taskTemplate.restartPolicy = RestartPolicy(
            condition: world.below(2) == 0 ? "none" : "on-failure", delay: 200_000_000)
        spec.mode =
            world.below(4) == 0
            ? ServiceMode(globalJob: GlobalMode())
            : ServiceMode(
                replicatedJob: ReplicatedJobMode(maxConcurrent: 2, totalCompletions: UInt64(1 + world.below(2))))
        try world.ask(manager, .other, .createService(spec, registryAuth: nil))
    }

    private func update(
        _ service: Service, labels: [String: String], in world: inout World, through manager: Int
    ) throws(Violation) {
        var spec = service.spec
        spec.labels?.merge(labels) { $1 }
        try world.ask(
            manager, .other,
            .updateService(id: service.id, version: service.version.index, spec, ServiceUpdateOptions()))
    }

    private mutating func correctClock(in world: inout World) {
        guard let (node, nanoseconds) = jump.take() else { return }
        world.note("\(world.nodes[node].id): the wall clock is corrected")
        world.nodes[node].skew -= nanoseconds
    }

    /// Both chances are of a thousand.
    private func endTasks(in world: inout World, chance: Int, failures: Int) {
        world.endContainers(named: Self.stack + "_", chance: chance, failures: failures)
    }
}
