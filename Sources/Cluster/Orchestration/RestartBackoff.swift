import SwarmCore
import SwarmModel

/// The delay before a task's replacement starts, with `restart.max-delay`.
enum RestartBackoff {
    /// The delay that follows a delay of zero, which doubling would never increase.
    static let smallestStep: Duration = .milliseconds(100)
    /// A run of this length resets the delay, even if `restart.max-delay` is longer.
    static let healthyRun: Duration = .seconds(600)

    /// The delay after `task` has ended; nil if the service has the restart policy's constant delay.
    static func delay(after task: SwarmTask, spec: ServiceSpec) -> Duration? {
        guard let maximum = spec.options.restartMaxDelay else { return nil }
        let initial = min(spec.taskTemplate.restartDelay, maximum)
        let run = task.runningSince.map { task.status.timestamp - $0 } ?? .zero
        guard let previous = task.restartBackoff, run < min(maximum, healthyRun) else { return initial }
        return min(max(.nanoseconds(previous) * 2, initial, smallestStep), maximum)
    }

    /// The longest delay that a task can have.
    static func longestDelay(_ template: TaskSpec, _ options: ServiceOptions) -> Duration {
        options.restartMaxDelay ?? template.restartDelay
    }
}
