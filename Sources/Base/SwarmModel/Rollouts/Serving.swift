/// What it means that a task serves. Balancers, planners, the autoscaler and status all ask here.
extension TaskStatus {
    /// Whether the task runs, and fails neither its health check nor its readiness probe.
    package var isReady: Bool { state == .running && isNotReady != true && !isWithdrawn }

    package func isServing(desired: TaskState, isQuarantined: Bool) -> Bool {
        isReady && desired <= .running && !isQuarantined
    }
}

extension SwarmTask {
    /// Whether the task gets new connections, if its node is up.
    package var isServing: Bool { status.isServing(desired: desiredState, isQuarantined: quarantine != nil) }

    /// A node that is silent, but not yet down, may still serve.
    package func isServing(on node: @autoclosure () -> Node?) -> Bool { isServing && node()?.status.state != "down" }

    /// Whether the task has passed its readiness probe before, and only that probe keeps it from serving now.
    package var hasLostReadiness: Bool {
        var ready: TaskStatus = status
        return ready.isNotReady.take() == true
            && ready.isServing(desired: desiredState, isQuarantined: quarantine != nil)
    }

    /// Whether the task serves, and every live node has it in its balancers and DNS records.
    ///
    /// The leader asks for that confirmation only for tasks that start during an update or replace another task.
    /// Other tasks, and tasks on no network, count as routed as soon as they serve.
    package var isRoutedEverywhere: Bool { isServing && awaitsRouting != true }
}
