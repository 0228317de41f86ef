import Jobs
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The events of scheduled jobs: `service run`, whenever a run changes its state.
enum JobEvents {
    /// What to publish for a change of a service. A write that only records runs is no `service update`.
    static func news(of change: StoreChange, at time: Timestamp) -> [EventHub.News] {
        guard case .service(let old)? = change.before, case .service(let new)? = change.after,
            old.runLog != new.runLog, let job = ScheduledJob(new)
        else { return [.change(change, time)] }
        let earlier = ScheduledJob(old)?.log.runs ?? []
        let changed = job.log.runs.filter { run in earlier.first { $0.number == run.number }?.state != run.state }
        let runs = changed.map { run in
            var attributes = [
                "name": job.name, "run": String(run.number), "state": run.state.rawValue,
                "trigger": run.trigger.rawValue, "scheduled": run.scheduledAt.description,
            ]
            attributes["reason"] = run.reason
            var event = SwarmEvent(
                type: "service", action: "run", actorID: new.id, attributes: attributes, scope: "swarm", time: time)
            event.stack = new.spec.labels?[StackLabel.namespace]
            return EventHub.News.event(event)
        }
        return job.hasSameSpec(asVersion: old.version.index) ? runs : [.change(change, time)] + runs
    }
}
