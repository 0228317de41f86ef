package import SwarmCore
package import SwarmModel

extension Service {
    /// Whether the task gets only the canary's share. After an abort there is no share, so the task gets nothing.
    package func routesAsCanary(_ task: SwarmTask) -> Bool {
        task.isCanary == true || canary?.isPromoted == true && task.runsVersion(of: spec)
    }
}

extension CanaryProgress {
    /// The share for the balancers, given how many tasks of each version take traffic.
    ///
    /// After the promotion it grows with the new tasks, so that the last old task is not left with the stable share.
    package func share(canaryTasks: Int, stableTasks: Int) -> Share {
        guard isPromoted, canaryTasks > 0 else { return share ?? .zero }
        return max(share ?? .zero, Share(hundredths: Share.all.hundredths * canaryTasks / (canaryTasks + stableTasks)))
    }
}

extension TaskEndpoint {
    func marked(_ task: SwarmTask, of service: Service?) -> TaskEndpoint {
        var endpoint: TaskEndpoint = self
        endpoint.isCanary = service?.routesAsCanary(task) == true ? true : nil
        let own: VersionTargets = VersionTargets(of: task.endpoint?.ports, beside: service?.endpoint.ports)
        endpoint.targets = own.areFollowed ? own.targets : nil
        return endpoint
    }
}

extension ServiceEndpoints {
    /// Call this after the endpoints have changed.
    mutating func updateCanaryShare(_ canary: CanaryProgress?) {
        canaryShare = canary?.share(
            canaryTasks: endpoints.count { $0.isServing && $0.isCanary == true },
            stableTasks: endpoints.count { $0.isServing && $0.isCanary != true })
    }
}
