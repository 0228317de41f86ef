package import SwarmModel

/// The agent reads these to learn how far a task has come.
extension TaskMachine {
    /// Whether its service's names and balancers may send traffic to the task.
    package var isServing: Bool { step == .running && status.isServing(desired: desired, isQuarantined: isQuarantined) }
    package var nameClaim: NameClaim? { NameClaim(status, desired: desired, isQuarantined: isQuarantined) }
    /// Whether the task would start now, but for ``setStorageWait(_:at:)``.
    package var awaitsStorage: Bool { !isStorageFree && step == .created && hasNetwork && desired >= .running }
    package var mayHaveProcess: Bool { [.starting, .running, .withdrawing, .drained, .stopping].contains(step) }
    /// Whether it runs, or is due to start and has its storage. A fenced task needs its lease then.
    package var needsLease: Bool {
        mayHaveProcess || step == .created && hasNetwork && isStorageFree && desired >= .running
    }
    /// Whether the task has a process that is to end.
    package var isStopping: Bool {
        [.withdrawing, .drained, .stopping].contains(step) || step == .starting && desired > .complete
    }
    /// Whether a readiness probe may run: the process has started, and the task is not draining.
    package var isProbed: Bool { step == .running && desired <= .running }
    /// Whether the task takes no new traffic and has yet to get its stop signal.
    package var isDraining: Bool { step == .withdrawing }
    /// Whether the task's network namespace must exist.
    package var needsNetwork: Bool { isAttached }
    /// Whether the container is gone and the machine can be forgotten.
    package var isGone: Bool { step == .gone }
    package var hasEnded: Bool { step == .ended || step == .removing || step == .gone }
    package var failsProbe: Bool { status.isNotReady == true && status.reason != .awaitsSidecar }
    package var isLeaving: Bool { desired > .complete || isDraining || hasDrained }
    var hasDrained: Bool { hasEnded || [.drained, .stopping, .closing].contains(step) }
    /// Whether only other tasks of its namespace keep it from starting, and from counting as running.
    var isStartDue: Bool { step == .created && hasNetwork && desired >= .running && isStorageFree && !awaitsLease }
    var hasPassedChecks: Bool {
        step == .running && (status.state == .running || (!hasHealthCheck || isHealthyEarly) && !awaitsReadiness)
    }
}
