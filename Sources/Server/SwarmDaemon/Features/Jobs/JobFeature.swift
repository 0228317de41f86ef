import EngineHTTP
import SwarmCore
import SwarmModel
import SwarmNode

/// Gives scheduled jobs their time zones. The leader's planner runs them.
struct JobFeature: DaemonFeature {
    private let zones: JobZones

    init(_ node: NodeParts) { zones = JobZones(context: node.context, view: node.view) }

    func addRoutes(to router: inout Router, _ api: NodeAPI) { SchedulePreviewRoute.add(to: &router, api) }
    func run(_ api: NodeAPI) async { await zones.refreshPeriodically(api) }

    nonisolated func willSubmit(_ request: ControlRequest, as principal: Principal) async throws(SwarmError)
        -> Principal
    {
        request.changesServiceSpec ? try await zones.addingRules(to: principal, for: request) : principal
    }

    nonisolated func willRehearse(_ request: ControlRequest, as principal: Principal) async throws(SwarmError)
        -> Principal
    {
        try await willSubmit(request, as: principal)
    }
}
