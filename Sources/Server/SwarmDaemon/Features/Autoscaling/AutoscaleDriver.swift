import Consensus
import EngineHTTP
import Logging
import Monitoring
import Orchestration
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// Runs the ``Autoscaler`` while this node leads: it reads the metrics of each round, and submits the steps.
@NodeLoop
final class AutoscaleDriver: DaemonFeature {
    nonisolated static let settings: [DaemonSetting] = PrometheusSettingRows.rows
    private static let statusCall = NodeCall<AnyManager, [ObjectID], [AutoscaleStatus]>("nodes.autoscale.status")
    private static let statusTimeout: Duration = .seconds(3)
    /// For all nodes of one round.
    private static let samplingTimeout: Duration = .seconds(10)

    private struct Leadership: Equatable {
        var generation: Int
        var term: Term?
    }

    private let context: NodeContext
    private let view: NodeView
    private let calls: NodeCalls
    private lazy var prometheus: Result<PrometheusClient, SwarmError> = Result { () throws(SwarmError) in
        try PrometheusClient(context.configuration.prometheus)
    }
    /// Both are nil unless this node leads.
    private var leadership: Leadership?
    private var autoscaler: Autoscaler?
    private var timer: (at: Instant, cancel: CancelTimer)?

    init(_ node: NodeParts) { (context, view, calls) = (node.context, node.view, node.nodeCalls) }

    func addCalls(to calls: ClusterCallServer) {
        TaskSampler.addCalls(to: calls, context)
        calls.on(Self.statusCall) { ids, _ throws(SwarmError) in await self.evaluated(ids) }
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) { AutoscaleRoutes.add(to: &router, api, self) }
    func addMetrics(to page: inout MetricsPage) { AutoscaleMetrics.add(localStatuses(), to: &page) }
    func tick() { check() }

    /// Starts or drops the autoscaler if the leadership has changed.
    private func check() {
        let present: Leadership? =
            view.isLeader ? Leadership(generation: view.generation, term: view.leaderTerm) : nil
        guard present != leadership else { return }
        (leadership, autoscaler) = (present, present.map { _ in Autoscaler(view.store, at: context.clock.now()) })
        setTimer()
    }

    func didCommit(_ commit: Commit) {
        guard leadership != nil else { return }
        var isSooner: Bool = false
        for change in commit.changes {
            guard case .service(let service) = change.after ?? change.before else { continue }
            let stored: Service? = change.after == nil ? nil : service
            if autoscaler?.follow(service.id, stored, at: context.clock.now()) == true { isSooner = true }
        }
        if isSooner { setTimer() }
    }

    // MARK: Statuses

    /// Empty unless this node leads.
    private func localStatuses() -> [AutoscaleStatus] {
        check()
        return autoscaler?.statuses ?? []
    }

    /// The statuses of those services that are autoscaled, with the leader's readings.
    func statuses(of services: [Service]) async -> [AutoscaleStatus] {
        var statuses: [AutoscaleStatus] = services.compactMap {
            AutoscaleStatus(of: $0, .starting, "waiting for the first evaluation")
        }
        guard !statuses.isEmpty else { return [] }
        var answer: Result<[AutoscaleStatus], SwarmError> = .failure(SwarmError(.notLeader, "there is no leader"))
        if let leader = view.leaderID {
            answer = await calls.call(
                Self.statusCall, on: leader, statuses.map(\.serviceID), timeout: Self.statusTimeout)
        }
        let evaluated = Dictionary(((try? answer.get()) ?? []).map { ($0.serviceID, $0) }) { first, _ in first }
        for index in statuses.indices {
            if let status = evaluated[statuses[index].serviceID] { statuses[index].adopt(status) }
            guard case .failure(let error) = answer else { continue }
            statuses[index].state = .unknown
            statuses[index].message = "cannot get the readings from the leader: \(error.message)"
        }
        return statuses
    }

    private func evaluated(_ ids: [ObjectID]) -> [AutoscaleStatus] {
        check()
        return ids.compactMap { autoscaler?.status(of: $0) }
    }

    // MARK: Rounds

    private func setTimer() {
        let next: Instant? = autoscaler?.nextRound
        guard next != timer?.at else { return }
        timer?.cancel()
        timer = next.map { due in
            let delay: Duration = max(.zero, due - context.clock.now())
            return (due, context.clock.schedule(after: delay) { [weak self] in self?.beginRound() })
        }
    }

    private func beginRound() {
        timer = nil
        check()
        if let leadership, let round = autoscaler?.beginRound(in: view.store, at: context.clock.now()) {
            Task { await run(round, under: leadership) }
        }
        setTimer()
    }

    private func run(_ round: SamplingRound, under started: Leadership) async {
        async let queries: [String: Result<Double, SwarmError>] = totals(of: round.queries)
        let nodes: [ObjectID: NodeSamples] = await calls.callAll(
            TaskSampler.call, on: Array(round.requests.keys), timeout: TaskSampler.timeout,
            totalTimeout: Self.samplingTimeout
        ) { round.requests[$0] ?? SampleRequest() }.compactMapValues { try? $0.get() }
        let results = RoundResults(nodes: nodes, queries: await queries)
        check()
        guard leadership == started else { return }
        let steps: [(service: ObjectID, step: ScalingStep)] =
            autoscaler?.finish(
                round, results, in: view.store, at: context.clock.now(), time: context.clock.timestamp()) ?? []
        setTimer()
        reportProblems()
        // One at a time, so that the steps of many services never fill the queue of clients' requests.
        for (service, step) in steps where leadership == started { await submit(step, for: service) }
    }

    private func totals(of byService: [ObjectID: String]) async -> [String: Result<Double, SwarmError>] {
        guard !byService.isEmpty else { return [:] }
        let queries: Set<String> = Set(byService.values)
        var stacks: [String: String] = [:]
        for (id, query) in byService { stacks[query] = view.store.services[id]?.spec.labels?[StackLabel.namespace] }
        switch prometheus {
        case .success(let client): return await client.totals(of: queries, stacks: stacks)
        case .failure(let error): return Dictionary(uniqueKeysWithValues: queries.map { ($0, .failure(error)) })
        }
    }

    private func submit(_ step: ScalingStep, for service: ObjectID) async {
        do throws(SwarmError) {
            try await view.write(LeaderCommand.scale(service: service, step).request())
            AutoscaleMetrics.count(step.decision)
        } catch {
            autoscaler?.stepFailed(for: service, error)
            reportProblems()
        }
    }

    /// Steps are in the Raft log, from which every manager reports them. Only the leader knows of these.
    private func reportProblems() {
        for status in autoscaler?.takeNewProblems() ?? [] {
            context.logger.warning(
                "autoscaling needs attention",
                metadata: [
                    "event": "autoscale.problem", "service.id": "\(status.serviceID)", "service.name": "\(status.name)",
                    "state": "\(status.state.rawValue)", "status": "\(status.message)",
                ])
            var attributes: [String: String] = [
                "name": status.name, "replicas": String(status.replicas), "autoscale.state": status.state.rawValue,
                "autoscale.message": status.message,
            ]
            attributes["autoscale.desired"] = status.desired.map { String($0) }
            var event = SwarmEvent(
                type: "service", action: "autoscale", actorID: status.serviceID, attributes: attributes, scope: "swarm",
                time: context.clock.timestamp())
            event.stack = status.stack
            context.events.publish(event)
        }
    }
}
