import Store
import SwarmCore
import SwarmModel

/// No plan stops the last serving containers of a service while it has another choice.
struct ServingCheck {
    let stops: PlannedStops
    let time: Timestamp

    private var service: Service { stops.service }
    private var before: ObjectStore { stops.before }
    private var after: ObjectStore { stops.after }

    func check(_ losses: [SwarmTask]) throws(Violation) {
        guard !stops.tasks.contains(where: { stops.serves($0) && stops.goesOn($0) }) else { return }
        for task in losses {
            guard let choice = otherChoice(than: task) else { continue }
            throw Violation(text: "the last serving task \(task.containerName) is stopped instead of \(choice)")
        }
    }

    private func otherChoice(than task: SwarmTask) -> String? {
        guard let node = before.nodes[task.nodeID ?? ""] else { return nil }
        let live: [SwarmTask] = after.tasks(ofService: service.id).filter(stops.isLive)
        let isRemoved: Bool = stops.isRemoved(task)
        if task.isCanary == true {
            // An abort must take all traffic from its version.
            return isRemoved && live.contains { $0.isCanary == true && isNew($0) } ? "another canary task" : nil
        }
        if isRemoved {
            // If the scale-down keeps a serving slot, what stops that slot's task is judged by itself.
            let keepsOne: Bool = before.tasks(ofService: service.id).contains {
                stops.serves($0) && $0.isCanary != true && !stops.isRemoved($0)
            }
            return keepsOne ? nil : "one that does not serve"
        }
        // A negative priority gives up the last serving task. `QueueCheck` judges the right to it.
        if after.tasks[task.id]?.preemptor != nil { return nil }
        // A move or a backup on request waits for no other task.
        if stops.operation(stopping: task)?.isRequested == true { return nil }
        let isDrained: Bool = node.spec.availability == "drain" || task.evictionDeadline != nil
        if isDrained, service.spec.isGlobal || task.evictionDeadline.map({ $0 <= time }) == true { return nil }
        let coming: [SwarmTask] = live.filter {
            $0.id != task.id && $0.isCanary != true && $0.quarantine == nil && $0.missedDeadline != true
                && $0.startAfter == nil
                && before.tasks[$0.id]?.status.state ?? .new >= .assigned
        }
        // A successor whose data is being moved can start only after the stop.
        if coming.contains(where: {
            $0.displayName == task.displayName && before.tasks[$0.id]?.desiredState == .running && $0.volumeWait == nil
        }) {
            return "waiting for its successor"
        }
        let sidecar: Service? = after.services[stops.stoppedSidecar(of: task)?.serviceID ?? ""]
        let config: UpdateConfig = (sidecar ?? service).rolloutConfig
        let slots: Set<String> = Set(live.filter { $0.isCanary != true }.map(\.displayName))
        guard isDrained || config.parallelism > 0 && config.parallelism < slots.count else { return nil }
        let quarantined: [String] = live.filter { $0.quarantine != nil }.map(\.displayName)
        // A replica that shares the volume which is being moved cannot start before the stop either.
        let moved: [String] = stops.operation(stopping: task)?.names ?? []
        let other: SwarmTask? = coming.first {
            $0.displayName != task.displayName && !quarantined.contains($0.displayName)
                && ($0.volumeWait != .arriving || !moved.contains(where: $0.claims))
                && ($0.status.state < .running || !isDrained && config.action != "continue")
        }
        return other.map { "waiting for \($0.containerName)" }
    }

    private func isNew(_ task: SwarmTask) -> Bool { task.runsVersion(of: service.spec) }
}
