package import SwarmModel

/// What the agent must do next for one task; every operation is answered by one ``TaskEvent``.
package enum TaskOperation: Sendable, Equatable {
    case ensureImage
    case attachNetwork
    case createContainer
    case startContainer
    /// Take the task out of names and balancers and drain it, then answer; only then is the process told to stop.
    case withdraw
    case stopContainer
    case detachNetwork
    case removeContainer
}

/// What happened to one task on its node.
package enum TaskEvent: Sendable, Equatable {
    case begin
    case desired(TaskState)
    case imageReady
    /// The network namespace exists, but may lack its interfaces. `networkAttached` need not be preceded by this.
    case namespaceCreated
    case networkAttached
    case created
    case started(pid: Int)
    /// What the drain waits for, as the status message.
    case draining(String)
    case withdrawn
    case stopped
    case detached
    case removed
    case failed(TaskOperation, String, StatusReason? = nil)
    /// The image brings a health check of its own; comes before `created`.
    case healthCheckFound
    /// The paths of the anonymous volumes that the image has added.
    case imageVolumesFound([String])
    /// The ports that the image declares, such as `80/tcp`.
    case imagePortsFound([String])
    /// All that the node has seen at the task's mounts so far.
    case mountsFound([MountFinding])
    case exited(code: Int, oomKilled: Bool, cause: StatusReason? = nil)
    case health(isHealthy: Bool, output: String)
    /// The verdict of the readiness probe, with the reason for a failure. Without a probe, the task is ready.
    case readiness(isReady: Bool, reason: String = "")
    /// The results of the `primary.*` probe and of `primary.hand-over`; nil for a success.
    case primaryProbed(failure: String?, warning: String? = nil)
    case handOverEnded(failure: String?)
    /// The `primary.*` probe times out, so the task may have either role.
    case roleUnknown
    /// The container has a lease, and a guard that kills it at its end.
    case leased
    /// A task that has not started fails. Another one runs until its present lease ends.
    case leaseFailed(String)
    /// Nil if the task's sockets cannot be read.
    case listeners(Listeners?)
    /// The same for a task without ports to check. `hasWaited` ends its wait for the other tasks' ports.
    case ownPorts([TaskPort]?, hasWaited: Bool)
    case failedChecks(FailedChecks?)
    /// The agent came back and found the container in this state.
    case adopted(AdoptedContainer)
}

package enum AdoptedContainer: Sendable, Equatable {
    case created
    case running(pid: Int, isHealthy: Bool)
    case exited(code: Int, cause: StatusReason? = nil)
    case missing
}
