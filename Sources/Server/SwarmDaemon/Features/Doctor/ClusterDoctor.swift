import Diagnostics
import DockerAPI
import EngineHTTP
import HostSystem
import Membership
import NIOHTTP1
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// `GET /swarmd/doctor/cluster`: compares every node with this manager's store, and probes the paths between nodes.
final class ClusterDoctor: Sendable {
    private static let defaultWait: Duration = .seconds(10)
    private static let maximumWait: Duration = .seconds(300)
    private static let callTimeout: Duration = .seconds(15)
    private static let roundTimeout: Duration = .seconds(120)

    private let api: NodeAPI
    private let runs = AsyncPool(
        PoolLimits("cluster checks on this manager", places: 4, share: 2, reserved: 1, adminShare: 4, hold: nil))
    private var clock: any NodeClock { api.node.context.clock }

    private init(_ api: NodeAPI) { self.api = api }

    static func add(to router: inout Router, _ api: NodeAPI) {
        let doctor = ClusterDoctor(api)
        router.on(.GET, "/swarmd/doctor/cluster", access: .operator) { request in
            let place: AsyncPool.Place
            do throws(SwarmError) { place = try doctor.runs.take(for: request.principal.poolOwner) } catch {
                throw SwarmError(.unavailable, error.message)
            }
            defer { place.release() }
            var report = try await doctor.run(
                wait: wait(request.value("wait")), node: request.value("node"),
                asManager: request.value("role") == "manager")
            if request.value("node") == nil {
                report.findings += await ExpiryFeature.list(api, for: request.principal, ofAllNodes: true).findings
            }
            return try .report(report)
        }
    }

    private static func wait(_ text: String?) throws(SwarmError) -> Duration {
        guard let text else { return defaultWait }
        guard let wait = (try? GoDuration.parse(text)).map(Duration.nanoseconds), wait >= .zero, wait <= maximumWait
        else { throw SwarmError(.invalidArgument, "invalid wait \"\(text)\": use a duration from 0s to 5m") }
        return wait
    }

    /// With `node`, probes only its paths. `asManager` then also requires the port that it would need as a manager.
    private func run(wait: Duration, node: ObjectID?, asManager: Bool) async throws -> DoctorReport {
        try await api.node.driver.requireManager()
        // Without a leader the check is needed most. The rounds report that.
        var store = await api.snapshot()
        if let current = try? await api.read() { store = current }
        if let node, !store.nodes.contains(node) { throw SwarmError(.notFound, "node \(node) not found") }
        let check = PathCheck(calls: api.node.nodeCalls, store: store, futureManager: asManager ? node : nil)
        async let paths = checkPaths(check, of: node, wait: wait)
        let nodes = try await checkNodes(store.nodes.ids, wait: wait)
        var report = try await ClusterReport(api.snapshot(), nodes: nodes, paths: paths)
            .report(hostname: api.facts.hostname)
        let (_, dataPaths) = await addresses(in: store)
        if node == nil, store.linkEncryption == .offered,
            let problem = OverlayExposure.finding(in: store, dataPaths: dataPaths)
        {
            report.findings.append(problem)
        }
        return report
    }

    private func checkNodes(_ nodes: [ObjectID], wait: Duration) async throws -> DifferenceTracker<ObjectID> {
        try await repeatRounds(nodes, wait: wait) { pending in
            var store: ObjectStore
            var readError: SwarmError?
            do throws(SwarmError) { store = try await api.read() } catch {
                (store, readError) = (await api.snapshot(), error)
            }
            let (manager, dataPaths) = await addresses(in: store)
            let expectation = SwarmExpectation(store, manager: manager, dataPaths: dataPaths)
            var results = await api.node.nodeCalls.forEach(
                pending.filter(store.nodes.contains), timeout: Self.callTimeout, totalTimeout: Self.roundTimeout
            ) { node, timeout in await self.inspect(node, expectation, timeout: timeout) }
            if let readError, case .success(var observation) = results[manager] {
                observation.add(
                    Difference(
                        .store, id: "read", "this manager's store may be out of date: \(readError)",
                        remedy: "bring a majority of the managers back online"))
                results[manager] = .success(observation)
            }
            return results
        }
    }

    private func inspect(
        _ node: ObjectID, _ expectation: SwarmExpectation, timeout: Duration
    ) async -> Result<Observation, SwarmError> {
        let request = expectation.request(for: node)
        let start = clock.timestamp()
        let result = await api.node.nodeCalls.call(NodeInspector.call, on: node, request, timeout: timeout)
        let end = clock.timestamp()
        return result.map { expectation.compare($0, of: node, roundTrip: (start, end)) }
    }

    private func checkPaths(_ check: PathCheck, of node: ObjectID?, wait: Duration) async throws -> DifferenceTracker<
        NodePath
    > {
        let nodes = check.store.nodes.sorted.filter { $0.status.state != "down" }
        let managers = nodes.filter { $0.spec.role == "manager" || $0.id == check.futureManager }
        let paths = NodePath.sample(of: nodes.map(\.id), managers: managers.map(\.id))
            .filter { node == nil || $0.source == node || $0.target == node }
        return try await repeatRounds(paths, wait: wait) { await check.run($0) }
    }

    /// Checks the subjects until each one's result is final. One for which `round` has no result no longer exists.
    private func repeatRounds<Subject>(
        _ subjects: [Subject], wait: Duration, _ round: ([Subject]) async -> [Subject: Result<Observation, SwarmError>]
    ) async throws -> DifferenceTracker<Subject> {
        var tracker = DifferenceTracker(subjects, wait: wait)
        var pause: Duration = .milliseconds(100)
        while true {
            let (start, pending) = (clock.now(), tracker.pending)
            let results = await round(pending)
            let end = clock.now()
            for subject in pending {
                guard let result = results[subject] else {
                    tracker.remove(subject)
                    continue
                }
                tracker.record(result, of: subject, round: (start, end))
            }
            guard !tracker.pending.isEmpty else { return tracker }
            guard await clock.sleep(for: pause) else { throw CancellationError() }
            pause = min(pause * 2, .seconds(1))
        }
    }

    /// This node's identifier, and the address at which each node receives VXLAN.
    @NodeLoop private func addresses(in store: ObjectStore) -> (ObjectID, [ObjectID: IPv4Address]) {
        (api.node.driver.nodeID ?? "", api.node.driver.dataPaths(in: store))
    }
}
