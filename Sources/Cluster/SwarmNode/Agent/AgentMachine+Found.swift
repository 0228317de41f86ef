import Ports
import SwarmModel

/// What the runtime holds when the agent comes up.
extension AgentMachine {
    /// A task has one container. Work of a former agent that took too long may have made a second one: the one that has
    /// come further is the task's, and the other goes.
    static func sort(_ containers: [ContainerInfo]) -> (byTask: [ObjectID: ContainerInfo], removals: [AgentEffect]) {
        var byTask: [ObjectID: ContainerInfo] = [:]
        var removals: [AgentEffect] = []
        for info in containers {
            guard let task = info.labels[Label.taskID] else { continue }
            guard let other = byTask[task] else {
                byTask[task] = info
                continue
            }
            let isFurther = info.state.progress > other.state.progress
            if isFurther { byTask[task] = info }
            let surplus = isFurther ? other.id : info.id
            // Not in the task's name: it would take the answer for the end of its own container.
            removals.append(.removeContainer(task: surplus, containerID: surplus))
        }
        return (byTask, removals)
    }
}

extension ContainerState {
    /// What has run once is not to run again.
    fileprivate var progress: Int {
        switch self {
        case .created: 0
        case .exited: 1
        case .running, .paused: 2
        }
    }
}
