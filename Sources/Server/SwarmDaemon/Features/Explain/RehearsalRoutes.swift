import APITypes
import Diagnostics
import DockerAPI
import EngineHTTP
import FoundationEssentials
import HostSystem
import NIOCore
import NIOHTTP1
import Scheduling
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// `/swarmd/rehearsal`: plays a change, or a node's death, on a copy of this manager's store.
struct RehearsalRoutes: DaemonFeature {
    private static nonisolated let maximumBodyBytes: Int = 8 << 20
    private static nonisolated let timeout: Duration = .seconds(5)

    private let pool = AsyncPool(PoolLimits("rehearsals on this manager", places: 9, share: 4, reserved: 1, hold: nil))

    init(_ node: NodeParts) {}

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        router.on(.POST, "/swarmd/rehearsal", access: .deployer, stacks: .filtered) { request in
            let steps: [RehearsalRequest.Step] = try await Self.steps(of: request)
            let store: ObjectStore = try await api.read()
            for step in steps { try Self.requireRights(for: step, request, in: store) }
            return try await rehearse(on: store, for: request.principal, api) { [principal = request.principal] in
                await Self.play(steps, in: $0, as: principal, api)
            }
        }
        router.on(.GET, "/swarmd/rehearsal", access: .viewer, stacks: .filtered) { request in
            guard let name = request.value("without"), !name.isEmpty else {
                throw SwarmError(.invalidArgument, "name the node to rehearse without, as in ?without=node2")
            }
            let store: ObjectStore = try await api.read()
            let node: ObjectID = try VolumeScope(request.principal, store).node(name)
            return try await rehearse(on: store, for: request.principal, api) { $0.play(losing: node) }
        }
    }

    /// Runs on a thread of its own with a low priority, so that it delays neither Raft nor the planner.
    private nonisolated func rehearse(
        on store: ObjectStore, for principal: Principal, _ api: NodeAPI,
        _ body: @Sendable (Rehearsal) async -> RehearsalReport
    ) async throws -> Response {
        let place: AsyncPool.Place
        do { place = try pool.take(for: principal.poolOwner) } catch {
            var report: RehearsalReport = .init()
            report.incomplete = error.message
            return try .report(report)
        }
        defer { place.release() }
        let loads: [ObjectID: NodeLoad] = await NodeLoadExchange.fetch(api.node.nodeCalls, api.node.driver)
        let report: RehearsalReport = await withTaskExecutorPreference(BlockingThread(niceness: 5)) {
            var limits: Rehearsal.Limits = .init()
            let end: ContinuousClock.Instant = .now + Self.timeout
            limits.hasExpired = { ContinuousClock.now > end || Task.isCancelled }
            return await body(Rehearsal(store, at: api.now(), for: principal, loads: loads, limits: limits))
        }
        return try .report(report)
    }

    /// Adds what a write gets from this daemon before and after the leader has seen it.
    @concurrent private static nonisolated func play(
        _ steps: [RehearsalRequest.Step], in start: Rehearsal, as principal: Principal, _ api: NodeAPI
    ) async -> RehearsalReport {
        var rehearsal: Rehearsal = start
        var written: [(step: RehearsalRequest.Step, spec: ServiceSpec)] = []
        for step in steps {
            guard let request = rehearsal.request(for: step) else { continue }
            do throws(SwarmError) {
                if case .service(let spec) = step {
                    let visible = Visibility(principal, rehearsal.store)
                    let own: Service? = rehearsal.store.services.named(spec.name).flatMap {
                        visible.includes($0) ? $0 : nil
                    }
                    try visible.requireNetworks(of: spec, replacing: own?.spec)
                }
                var caller: Principal = principal
                for feature in api.node.features { caller = try await feature.willRehearse(request, as: caller) }
                let warnings: [String] = try await api.review(request)
                guard rehearsal.submit(request, for: step, as: caller) else { continue }
                rehearsal.warn(warnings, about: step)
                if case .service(let spec) = step { written.append((step, spec)) }
            } catch { rehearsal.refuse(step, error) }
        }
        for (step, spec) in written {
            for feature in api.node.features {
                rehearsal.warn(await feature.warnings(about: spec, rehearsedIn: rehearsal.store, api), about: step)
            }
        }
        let harms: [DataHarm] = rehearsal.dataHarms
        let names: [String] = Set(harms.flatMap(\.volumes)).sorted()
        guard !names.isEmpty else { return rehearsal.finish(harms) }
        return rehearsal.finish(harms, given: await api.contents(ofVolumes: names, for: principal))
    }

    private static nonisolated func steps(of request: Request) async throws -> [RehearsalRequest.Step] {
        let data: Data = Data(try await request.body.collect(upTo: maximumBodyBytes).readableBytesView)
        guard let body = try? JSONDecoder().decode(RehearsalRequest.self, from: data),
            body.steps.count <= Rehearsal.maximumSteps
        else {
            throw SwarmError(
                .invalidArgument,
                "cannot rehearse: send a JSON object with at most \(Rehearsal.maximumSteps) known writes as Steps")
        }
        return body.steps
    }

    /// Those of the routes that make the real write.
    private static nonisolated func requireRights(
        for step: RehearsalRequest.Step, _ request: Request, in store: ObjectStore
    ) throws {
        switch step {
        case .updateNode(let id, let spec):
            try request.requireAllStacks(to: "rehearse the update of a node")
            try request.require(.operator, to: "rehearse the update of a node")
            if let role = store.nodes[id]?.spec.role, role != spec.role {
                try request.require(.admin, to: "rehearse another role for a node")
            }
        case .removeNode:
            try request.requireAllStacks(to: "rehearse the removal of a node")
            try request.require(.admin, to: "rehearse the removal of a node")
        default: break
        }
    }
}
