import APITypes
import Admission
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
    /// A report, and what the reviews need that follow it.
    private struct Played: Sendable {
        var report: RehearsalReport
        var stack: PlannedStack?
        /// The written services that nothing has refused.
        var accepted: [ServiceSpec] = []
        /// What the policies have refused, for the audit log.
        var violations: [String] = []
    }

    private static nonisolated let maximumBodyBytes: Int = 8 << 20
    private static nonisolated let timeout: Duration = .seconds(5)
    private static nonisolated let checkTimeout: Duration = .seconds(20)

    private let pool = AsyncPool(PoolLimits("rehearsals on this manager", places: 9, share: 4, reserved: 1, hold: nil))

    init(_ node: NodeParts) {}

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        router.on(.POST, "/swarmd/rehearsal", access: .deployer, stacks: .filtered) { request in
            let body: RehearsalRequest = try await Self.body(of: request)
            let store: ObjectStore = try await api.read()
            for step in body.steps { try Self.requireRights(for: step, request, in: store) }
            let principal: Principal = request.principal
            let played: Played = await rehearse(on: store, for: principal, api, hasSteps: !body.steps.isEmpty) {
                await Self.play(body, in: $0, as: principal, api)
            }
            return try .report(await Self.review(played, of: body, VolumeScope(principal, store), api))
        }
        router.on(.GET, "/swarmd/rehearsal", access: .viewer, stacks: .filtered) { request in
            guard let name = request.value("without"), !name.isEmpty else {
                throw SwarmError(.invalidArgument, "name the node to rehearse without, as in ?without=node2")
            }
            let store: ObjectStore = try await api.read()
            let node: ObjectID = try VolumeScope(request.principal, store).node(name)
            let played: Played = await rehearse(on: store, for: request.principal, api) {
                Played(report: $0.play(losing: node))
            }
            return try .report(played.report)
        }
    }

    /// Runs on a thread of its own with a low priority, so that it delays neither Raft nor the planner.
    ///
    /// Without a place in the pool, only the checks that judge the writes together are made.
    private nonisolated func rehearse(
        on store: ObjectStore, for principal: Principal, _ api: NodeAPI, hasSteps: Bool = true,
        _ body: @Sendable (Rehearsal) async -> Played
    ) async -> Played {
        guard hasSteps else { return await body(Rehearsal(store, at: api.now(), for: principal)) }
        let place: AsyncPool.Place
        do { place = try pool.take(for: principal.poolOwner) } catch {
            var limits = Rehearsal.Limits()
            limits.maximumPlans = 0
            limits.haveChecksExpired = { true }
            var played: Played = await body(Rehearsal(store, at: api.now(), for: principal, limits: limits))
            played.report.incomplete = error.message
            return played
        }
        defer { place.release() }
        let loads: [ObjectID: NodeLoad] = await NodeLoadExchange.fetch(api.node.nodeCalls, api.node.driver)
        return await withTaskExecutorPreference(BlockingThread(niceness: 5)) {
            var limits: Rehearsal.Limits = .init()
            let start: ContinuousClock.Instant = .now
            limits.hasExpired = { ContinuousClock.now > start + Self.timeout || Task.isCancelled }
            limits.haveChecksExpired = { ContinuousClock.now > start + Self.checkTimeout || Task.isCancelled }
            return await body(Rehearsal(store, at: api.now(), for: principal, loads: loads, limits: limits))
        }
    }

    /// Adds what a write gets from this daemon before and after the leader has seen it.
    @concurrent private static nonisolated func play(
        _ body: RehearsalRequest, in start: Rehearsal, as principal: Principal, _ api: NodeAPI
    ) async -> Played {
        var rehearsal: Rehearsal = start
        let verdicts: [Verdict] = rehearsal.check(body)
        var written: [String: ServiceSpec] = [:]
        for step in body.steps {
            guard let request = rehearsal.request(for: step) else { continue }
            var code: ChangeFinding.Code?
            do throws(SwarmError) {
                if case .service(let spec) = step {
                    let visible = Visibility(principal, rehearsal.store)
                    let own: Service? = rehearsal.store.services.named(spec.name).flatMap {
                        visible.includes($0) ? $0 : nil
                    }
                    try visible.requireNetworks(of: spec, replacing: own?.spec)
                }
                var caller: Principal = principal
                for feature in api.node.features {
                    code = feature is JobFeature ? .job : nil
                    caller = try await feature.willRehearse(request, as: caller)
                }
                let warnings: [String] = try await api.review(request)
                guard rehearsal.submit(request, for: step, as: caller) else { continue }
                rehearsal.warn(warnings, about: step)
                if case .service(let spec) = step { written[spec.name] = spec }
            } catch { rehearsal.refuse(step, error, code: code) }
        }
        for spec in written.values {
            for feature in api.node.features {
                let warnings: [String] = await feature.warnings(about: spec, rehearsedIn: rehearsal.store, api)
                rehearsal.warn(warnings, about: .service(spec: spec))
            }
        }
        let harms: [DataHarm] = rehearsal.dataHarms
        let names: [String] = Set(harms.flatMap(\.volumes)).sorted()
        let contents: VolumeContents =
            names.isEmpty ? VolumeContents() : await api.contents(ofVolumes: names, for: principal)
        let report: RehearsalReport = rehearsal.finish(harms, given: contents)
        let accepted: [ServiceSpec] = (body.writes.services ?? []).filter {
            rehearsal.accepts(service: $0.name) && principal.covers(stack: $0.labels?[StackLabel.namespace])
        }
        return Played(
            report: report, stack: rehearsal.stack, accepted: accepted,
            violations: verdicts.compactMap(\.summary) + rehearsal.imageRefusals)
    }

    /// These reviews wait for registries and nodes, so they count neither for the pool nor for the rehearsal's time.
    @concurrent private static nonisolated func review(
        _ played: Played, of body: RehearsalRequest, _ scope: VolumeScope, _ api: NodeAPI
    ) async -> RehearsalReport {
        var report: RehearsalReport = played.report
        var found: [ChangeFinding] = []
        let images = RehearsedImages(logins: body.logins ?? [:], principal: scope.principal, api: api)
        if body.logins != nil { found = await images.refusals(of: played.accepted, in: scope.store) }
        RequestNotes.note("rehearsal", refusing: body.writes, played.violations + found.map(\.text))
        if body.stack?.checksImages == true { found += await images.availability(of: played.accepted, in: scope.store) }
        if body.stack != nil { report.mounts = [] }
        if body.stack?.listsMounts == true, let stack = played.stack {
            let review = await MountRoutes(api: api).review(stack, scope)
            report.mounts = review.mounts
            found += review.findings
        }
        report.add(found)
        return report
    }

    private static nonisolated func body(of request: Request) async throws -> RehearsalRequest {
        let data: Data = Data(try await request.body.collect(upTo: maximumBodyBytes).readableBytesView)
        guard let body = try? JSONDecoder().decode(RehearsalRequest.self, from: data),
            body.steps.count <= Rehearsal.maximumSteps
        else {
            throw SwarmError(
                .invalidArgument,
                "cannot rehearse: send a JSON object with at most \(Rehearsal.maximumSteps) known writes as Steps")
        }
        return body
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
