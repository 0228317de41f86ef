import Store
import SwarmCore
import SwarmModel

/// A planned stop costs no traffic that could have been kept, and ends no quarantine.
enum TrafficCheck {
    static func checkPlan(from before: ObjectStore, to after: ObjectStore, at time: Timestamp, in world: World)
        throws(Violation)
    {
        for service in after.services.sorted where !service.spec.isSidecar && !service.spec.isJob {
            let stops: PlannedStops = PlannedStops(of: service, from: before, to: after)
            try checkQuarantines(stops, on: world.nodes)
            let losses: [SwarmTask] = stops.losses(on: world.nodes)
            guard !losses.isEmpty else { continue }
            try MemberCheck(stops: stops).check(losses, in: world)
            try ServingCheck(stops: stops, time: time).check(losses)
        }
    }

    private static func checkQuarantines(_ stops: PlannedStops, on nodes: [SimulatedNode]) throws(Violation) {
        let service: Service = stops.service
        for task in stops.tasks where stops.isQuarantined(task) && task.desiredState == .running {
            if task.isCanary == true, stops.before.services[service.id]?.stableSpec != nil,
                service.canary?.isPromoted == true, stops.isLive(task), task.runsVersion(of: service.spec)
            {
                throw Violation(text: "a quarantined canary of \(service.spec.name) is promoted")
            }
            guard task.status.state == .running, !stops.isLive(task), stops.runs(task, on: nodes),
                !stops.losesData(task)
            else { continue }
            throw Violation(text: "the quarantined task \(task.containerName) is stopped")
        }
    }
}
