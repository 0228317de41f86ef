import EngineHTTP
import NIOHTTP1
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The routes under `/swarmd/services/` that move tasks: rebalancing, and the nodes of sticky slots.
struct PlacementRoutes: Sendable {
    let node: any ControlPlane

    func add(to router: inout Router) {
        router.on(.GET, "/swarmd/services/{id}/rebalance", access: .viewer, stacks: .filtered) { request in
            let plans = try request.strictFlag("plan") || request.value("plan") == nil
            let (service, store) = try await find(request)
            return try EngineRoutes.json(report(on: service, in: store, plans: plans, for: request.principal))
        }
        router.on(.POST, "/swarmd/services/{id}/rebalance", access: .deployer, stacks: .filtered) { request in
            let (service, store) = try await find(request)
            try await node.perform(.place(service: service.id, PlacementRequest()), as: request.principal)
            var report = report(on: service, in: store, plans: true, for: request.principal)
            (report.isRequested, report.failures) = (true, [])
            return try EngineRoutes.json(report)
        }
        router.on(.POST, "/swarmd/services/{id}/reassign", access: .deployer, stacks: .filtered) { request in
            guard let slot = request.value("slot").flatMap({ Int($0) }), slot >= 0 else {
                throw SwarmError(.invalidArgument, "invalid slot: use the number after the dot in a task's name")
            }
            let (service, _) = try await find(request)
            let target = request.value("node").flatMap { $0.isEmpty ? nil : $0 }
            let asked = PlacementRequest(slot: slot, node: target)
            try await node.perform(.place(service: service.id, asked), as: request.principal)
            return Response(.noContent)
        }
    }

    private func find(_ request: Request) async throws -> (Service, ObjectStore) {
        let store = try await node.read()
        return (try Visibility(request.principal, store).service(request.capture("id")), store)
    }

    private func report(
        on service: Service, in store: ObjectStore, plans: Bool, for principal: Principal
    ) -> RebalanceReport {
        var report = RebalanceReport(of: service, in: store, at: node.now(), plans: plans)
        if !principal.has(.logs) {
            report.failures = report.failures.map { Redaction.status($0, of: service.templates) }
        }
        return report
    }
}
