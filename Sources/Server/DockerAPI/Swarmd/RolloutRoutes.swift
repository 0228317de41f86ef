import EngineHTTP
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The routes under `/swarmd/services/`: revisions, rollbacks to them, and canaries.
struct RolloutRoutes: Sendable {
    /// How often a request is sent again because the leader changed the service's status in between.
    private static let maximumAttempts: Int = 4

    let node: any ControlPlane

    func add(to router: inout Router) {
        PlacementRoutes(node: node).add(to: &router)
        router.on(.GET, "/swarmd/services/{id}/history", access: .viewer, stacks: .filtered) { request in
            let (service, store) = try await find(request.capture("id"), for: request.principal)
            let revisions = try ServiceHistory(of: service, in: store).revisions.shown(to: request.principal)
            let redacts = try request.strictFlag("redact")
            return try EngineRoutes.json(redacts ? revisions.redacted(.forLogs) : revisions)
        }
        router.on(.GET, "/swarmd/services/{id}/rollout", access: .viewer, stacks: .filtered) { request in
            let (service, store) = try await find(request.capture("id"), for: request.principal)
            return try EngineRoutes.json(await report(on: service, in: store))
        }
        router.on(.POST, "/swarmd/services/{id}/rollback", access: .deployer, stacks: .filtered) { request in
            guard let number = request.value("to").flatMap({ Int($0) }), number > 0 else {
                throw SwarmError(.invalidArgument, "invalid revision: to must be a number from the service's history")
            }
            return try await submit(request) { service, store in
                let history: ServiceHistory = try ServiceHistory(of: service, in: store)
                if let seen = request.value("from"), seen != history.revisions.last.map({ String($0.number) }) {
                    throw SwarmError(.failedPrecondition, "service \(service.spec.name) has changed: try again")
                }
                return try history.rollback(to: number)
            }
        }
        router.on(.POST, "/swarmd/services/{id}/promote", access: .deployer, stacks: .filtered) { request in
            let action: ServiceAction = try request.strictFlag("all") ? .promoteAll : .promote
            return try await submit(request) { service, _ in
                var spec: ServiceSpec = service.spec
                spec.labels = (spec.labels ?? [:]).merging([ServiceAction.label: action.rawValue]) { $1 }
                return .updateService(id: service.id, version: service.version.index, spec, ServiceUpdateOptions())
            }
        }
    }

    private func find(_ argument: String, for principal: Principal) async throws(SwarmError) -> (Service, ObjectStore) {
        let store: ObjectStore = try await node.read()
        return (try Visibility(principal, store).service(argument), store)
    }

    private func report(on service: Service, in store: ObjectStore) async -> RolloutReport {
        var report: RolloutReport = RolloutReport()
        (report.faultsEndAt, report.faultsHaveEnded) = (
            service.faultExpiry, service.faultExpiry.map { $0 <= node.now() }
        )
        guard service.canary != nil else { return report }
        let nodes: [ObjectID] = store.nodes.sorted.filter { $0.status.state != "down" }.map(\.id)
        report.canary = await node.measureCanary(of: service.id, on: nodes).report(on: service, in: store)
        return report
    }

    /// Never repeats a request after another client's change, or for another step.
    private func submit(
        _ request: Request, _ make: (Service, ObjectStore) throws -> ControlRequest
    ) async throws -> Response {
        let (first, firstStore) = try await find(request.capture("id"), for: request.principal)
        var change: ControlRequest = try make(first, firstStore)
        for _ in 1..<Self.maximumAttempts {
            do {
                let response: ControlResponse = try await node.submit(change, for: request)
                guard case .created(_, let warnings) = response, !warnings.isEmpty else { return Response(.noContent) }
                return try EngineRoutes.json(["Warnings": .strings(warnings)] as JSONValue)
            } catch let error as SwarmError {
                guard error.code == .outdatedVersion else { throw error }
            }
            let (service, store) = try await find(first.id, for: request.principal)
            guard service.spec == first.spec, service.canary?.step == first.canary?.step else { break }
            change = try make(service, store)
        }
        throw SwarmError(.conflict, "service \(first.spec.name) changed during the request: check it and try again")
    }
}
