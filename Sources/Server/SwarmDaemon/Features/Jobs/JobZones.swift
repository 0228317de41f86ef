import Jobs
import Logging
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Brings this manager's time zone rules to the leader, which reads no files.
struct JobZones: Sendable {
    private static let refreshInterval: Duration = .seconds(3600)

    let context: NodeContext
    let view: NodeView

    /// The principal with the rules for the job that the request creates or updates.
    func addingRules(to principal: Principal, for request: ControlRequest) async throws(SwarmError) -> Principal {
        let spec: ServiceSpec?
        switch request {
        case .updateService(let id, _, _, let options) where options.rollback:
            spec = await view.store.services[id]?.previousSpec
        case .createService(let asked, _), .updateService(_, _, let asked, _): spec = asked
        default: spec = nil
        }
        var principal = principal
        principal.timeZone = nil
        if let name = spec?.options.cronTimezone, name != ZoneRules.utc.name,
            let rules = try ZoneDatabase.rules(named: name, now: context.clock.timestamp())
        {
            principal.timeZone = try PackedValue(rules)
        }
        return principal
    }

    /// Lets an upgrade of tzdata on any manager reach the jobs that nobody updates.
    func refreshPeriodically(_ api: NodeAPI) async {
        while await context.clock.sleep(for: Self.refreshInterval) { await refresh(api) }
    }

    private func refresh(_ api: NodeAPI) async {
        let (store, now) = (await api.snapshot(), api.now())
        let jobs = store.services.sorted.lazy.filter { $0.spec.options.cronTimezone != ZoneRules.utc.name }
        for (name, services) in Dictionary(grouping: jobs, by: { $0.spec.options.cronTimezone }) {
            do throws(SwarmError) {
                guard let rules = try ZoneDatabase.rules(named: name, now: now) else { continue }
                var principal = Principal.daemon
                principal.timeZone = try PackedValue(rules)
                let edit = JobEdit(at: now, index: store.index, zone: principal.timeZone)
                for var job in services.compactMap(ScheduledJob.init) {
                    guard edit.refreshZone(of: &job) else { continue }
                    try await api.perform(.job(JobCommand(.refreshZone, serviceIDs: [job.service.id])), as: principal)
                }
            } catch {
                context.logger.warning(
                    "cannot refresh the time zone of scheduled jobs",
                    metadata: ["zone": "\(name)", "error": "\(error)"])
            }
        }
    }
}
