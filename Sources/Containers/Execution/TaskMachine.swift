package import SwarmCore
package import SwarmModel

/// One task's life on its node: observed state × desired state → the next operations.
///
/// States only move forward (`design/task_model` of swarmkit, restated): an error before `starting` is
/// `rejected`, at or after it `failed`. The machine never retries: a failed task is replaced by its manager.
package struct TaskMachine: Sendable, Equatable {
    package let taskID: ObjectID
    package let containerID: String
    package private(set) var hasHealthCheck: Bool
    package private(set) var status: TaskStatus
    package private(set) var desired: TaskState
    private(set) var step: Step = .idle
    private var hasImage = false
    private(set) var hasNetwork = false
    private(set) var hasNamespace = false
    /// runc applies a task's sysctls when it creates the container, and they may name an interface.
    private let needsInterfacesFirst: Bool
    /// Creating the container mounts its volumes. That must not take a disk from the node of the task's predecessor.
    private let mayAttachDisk: Bool
    /// The task's data is on its way to this node. A container would mount what is here now.
    private var awaitsVolumes: Bool
    /// Why the network failed while the container was being created.
    private var networkFailure: String?
    private var networkReason: StatusReason?
    private var ports: PortGate
    /// All serving tasks of the service listen on these. The agent sets them when the process has started.
    package var commonPorts: [TaskPort] = []
    private(set) var hasContainer = false
    /// The container was created, and its command has not run. It has a shim and a process that waits for the start.
    private var isUnstarted = false
    private(set) var isAttached = false
    private var removalRequested = false
    private var unhealthyOutput: String?
    /// What the task publishes on its own node; whoever opens the ports gives a number to those that have none.
    package var hostModePorts: [PortConfig]
    /// A check can end before the start's own answer is here.
    private(set) var isHealthyEarly = false
    /// The readiness probe has yet to pass for the first time.
    private(set) var awaitsReadiness: Bool
    private var hasReadinessProbe: Bool
    private(set) var isQuarantined: Bool
    private(set) var isStorageFree: Bool
    package private(set) var awaitsLease: Bool
    /// The task's own, or that of a sidecar's partner.
    package private(set) var fence: StorageFence?
    /// The output of a health check that failed during the quarantine, and has not passed since.
    private var deferredFailure: String?
    package private(set) var gate: SidecarGate
    /// The end that is reported once the task's sidecars have stopped.
    private var heldEnd: TaskEnd?

    enum Step: Sendable, Equatable {
        case idle, preparing, creating, created, starting, running, withdrawing, stopping, ended, removing, gone
        /// The waits for sidecars to stop, before the stop signal and after the exit.
        case drained, closing
    }

    /// `isFenced` is for a sidecar, which has its partner's lease.
    package init(task: SwarmTask, containerID: String, hasHealthCheck: Bool, isFenced: Bool = false) {
        taskID = task.id
        self.containerID = containerID
        self.hasHealthCheck = hasHealthCheck
        // Numbers that were given before a restart stand in the status.
        let opened = task.status.portStatus.ports ?? []
        hostModePorts = opened.isEmpty ? task.hostModePorts : opened
        status = task.status
        // The runtime counts from 0 again after a restart.
        status.failedChecks = nil
        // The leader wrote this while the node was out of its reach.
        if status.storedReason == .awaitsFence { status.setError(nil) }
        (ports, gate) = (PortGate(task), SidecarGate(task))
        desired = task.desiredState
        needsInterfacesFirst = task.spec.containerSpec?.sysctls?.isEmpty == false
        mayAttachDisk = (task.spec.containerSpec?.mounts ?? []).compactMap(\.volumeOptions?.driverConfig).contains {
            !["", "local"].contains($0.name ?? "") || $0.options?["device"]?.hasPrefix("/dev/") == true
        }
        awaitsVolumes = task.volumeWait == .arriving
        isQuarantined = task.quarantine != nil
        awaitsLease = isFenced || task.options.fenceAfter != nil
        isStorageFree = task.writableStorage.isEmpty && task.devices == nil && task.volumeClaims == nil
        hasReadinessProbe = task.options.hasReadinessProbe
        awaitsReadiness = task.status.state < .running && hasReadinessProbe
    }

    package mutating func setGate(_ new: SidecarGate, at time: Timestamp) -> [TaskOperation] {
        (gate, hasNamespace, hasNetwork) = (new, hasNamespace || new.hasNamespace, hasNetwork || new.hasNetwork)
        if new.stop == .now { desired = max(desired, .shutdown) }
        reportRunningIfDue(at: time)
        return proceed(at: time)
    }

    /// The manager no longer lists the task: everything of it must go.
    package mutating func remove(at time: Timestamp) -> [TaskOperation] {
        removalRequested = true
        desired = max(desired, .shutdown)
        return proceed(at: time)
    }

    /// The task has less time to end than it had: a stop that is under way is asked for again, with what is left.
    package mutating func shortenGracePeriod() -> [TaskOperation] {
        guard step == .withdrawing || step == .stopping else { return [] }
        step = .stopping
        return [.stopContainer]
    }

    package mutating func receive(_ event: TaskEvent, at time: Timestamp) -> [TaskOperation] {
        switch event {
        case .begin: return begin(at: time)
        case .desired(let state):
            desired = max(desired, state)
            return proceed(at: time)
        case .imageReady:
            hasImage = true
            return proceed(at: time)
        case .namespaceCreated:
            hasNamespace = true
            return proceed(at: time)
        case .networkAttached:
            hasNetwork = true
            return proceed(at: time)
        case .created:
            guard step == .creating else { return [] }
            (hasContainer, isUnstarted) = (true, true)
            step = .created
            return proceed(at: time)
        case .healthCheckFound:
            hasHealthCheck = true
            return []
        case .imageVolumesFound(let paths):
            status.imageVolumes = paths.isEmpty ? nil : paths
            return []
        case .imagePortsFound(let names):
            let declared: [TaskPort] = TaskPort.withoutRanges(Set(names.compactMap { TaskPort($0) }))
            status.imagePorts = declared.isEmpty ? nil : Array(declared.prefix(TaskPort.maximumChecked))
            return []
        case .mountsFound(let findings):
            status.mounts = findings.isEmpty ? nil : findings
            return []
        case .started(let pid): return started(pid, at: time)
        case .draining(let message):
            guard isDraining else { return [] }
            status.message = message
            if status.err == nil { status.reason = message == TaskDrain.stoppingMessage ? nil : .draining }
            return []
        case .withdrawn:
            guard step == .withdrawing else { return [] }
            step = .drained
            if gate.holdsSignal { SidecarGate.showStop(in: &status) }
            return proceed(at: time)
        case .stopped: return []
        case .detached: return proceed(at: time)
        case .removed:
            hasContainer = false
            // A rejected task stays until the manager no longer lists it.
            if step != .ended { step = .gone }
            return []
        case .failed(let operation, let text, let code): return failed(operation, text, code, at: time)
        case .exited(let code, let oomKilled, let cause): return exited(code, oomKilled: oomKilled, cause, at: time)
        case .health(let isHealthy, let output): return health(isHealthy, output, at: time)
        case .readiness(let isReady, let reason): return readiness(isReady, reason, at: time)
        case .primaryProbed(let failure, let warning):
            guard isProbed else { return [] }
            // A new warning does not end a hand-over's failure.
            let handOverFailure: String? =
                status.claimsPrimary && failure == nil ? status.roleReport?.handOverFailure : nil
            status.roleReport = RoleReport(probeFailure: failure, warning: warning)
            status.roleReport?.handOverFailure = handOverFailure
            return []
        case .roleUnknown:
            if isProbed { status.roleReport = nil }
            return []
        case .handOverEnded(let failure):
            status.roleReport?.handOverFailure = failure
            return []
        case .leaseFailed(let text):
            return step == .created ? end(TaskEnd(.failed, "starting", error: text), at: time) : []
        case .leased:
            awaitsLease = false
            if let number = fence?.number, number > 1 { status.fenceNumber = number }
            return proceed(at: time)
        case .listeners(let found):
            guard isProbed, ports.hasPorts else { return [] }
            status.listeners = found
            reportRunningIfDue(at: time)
            return []
        case .ownPorts(let open, let hasWaited):
            guard isProbed, ports.hasOwnPorts else { return [] }
            let awaited: [TaskPort] = status.ownPorts?.awaited ?? []
            status.ownPorts = open.map { OwnPorts(open: $0, awaited: awaited) }
            if hasWaited || status.ownPorts?.missing.isEmpty == true { status.ownPorts?.awaited = [] }
            return []
        case .failedChecks(let failed):
            if step == .running { status.failedChecks = failed }
            return []
        case .adopted(let container): return adopt(container, at: time)
        }
    }

    private mutating func begin(at time: Timestamp) -> [TaskOperation] {
        guard step == .idle else { return [] }
        report(.accepted, "accepted", at: time)
        guard desired <= .running || desired == .complete else { return end(.shutdown, at: time) }
        step = .preparing
        isAttached = true
        report(.preparing, "preparing", at: time)
        return [.ensureImage, .attachNetwork]
    }

    private mutating func started(_ pid: Int, at time: Timestamp) -> [TaskOperation] {
        guard step == .starting else { return [] }
        isUnstarted = false
        status.containerStatus = ContainerStatus(containerID: containerID, pid: pid, exitCode: 0)
        if !hostModePorts.isEmpty { status.portStatus = PortStatus(ports: hostModePorts) }
        if status.state < .running, status.listeners == nil { status.listeners = ports.initialListeners }
        if status.state < .running, status.ownPorts == nil, ports.hasOwnPorts {
            status.ownPorts = OwnPorts(awaited: commonPorts)
        }
        // An adopted process may have started before the manager heard of it.
        if status.reason == .stoppingSidecars, desired <= .complete { status.reason = .awaitsSidecar }
        if ports.hasPorts || gate.unready != nil { report(.starting, "starting", at: time) }
        step = .running
        reportRunningIfDue(at: time)
        // Found unhealthy before the agent was restarted: that verdict stands.
        if status.isWithdrawn { return withdrawUnhealthy("") }
        return proceed(at: time)
    }

    private mutating func health(_ isHealthy: Bool, _ output: String, at time: Timestamp) -> [TaskOperation] {
        if step == .starting || step == .running { isHealthyEarly = isHealthy }
        guard step == .running else { return [] }
        deferredFailure = isQuarantined && !isHealthy ? output : nil
        if isHealthy {
            reportRunningIfDue(at: time)
            return []
        }
        guard !isQuarantined else { return [] }
        // Other nodes must not send it anything for as long as its end may take.
        if status.state == .running {
            status.message = "unhealthy"
            status.setError(TaskStatus.unhealthy, .unhealthy)
            status.timestamp = time
        }
        return withdrawUnhealthy(output)
    }

    /// A quarantined task takes no traffic, and a failing health check stops it only after its release.
    package mutating func setQuarantined(_ isSet: Bool, at time: Timestamp) -> [TaskOperation] {
        isQuarantined = isSet
        guard !isSet, let output = deferredFailure.take() else { return [] }
        return health(false, output, at: time)
    }

    /// Says which storage a task with writable storage waits for. Nil lets it start.
    package mutating func setStorageWait(_ subject: String?, at time: Timestamp) -> [TaskOperation] {
        isStorageFree = subject == nil
        status.setError(subject.map { TaskStatus.storageWaitPrefix + $0 }, .awaitsStorage)
        return proceed(at: time)
    }

    /// A task that has not started waits for its first lease, if the fence needs one.
    package mutating func setFence(_ new: StorageFence?, at time: Timestamp) -> [TaskOperation] {
        guard let new, new != fence else { return [] }
        if new.terms.needsLease != fence?.terms.needsLease { awaitsLease = new.terms.needsLease }
        fence = new
        return step == .created ? proceed(at: time) : []
    }

    /// The move of the task's volumes has been committed.
    package mutating func volumesArrived(at time: Timestamp) -> [TaskOperation] {
        awaitsVolumes = false
        return proceed(at: time)
    }

    private mutating func reportRunningIfDue(at time: Timestamp) {
        guard step == .running else { return }
        SidecarGate.show(waitFor: hasPassedChecks ? gate.unready : nil, in: &status)
        guard !ports.holds(&status), !hasHealthCheck || isHealthyEarly, !awaitsReadiness, gate.unready == nil else {
            return
        }
        if hasHealthCheck { status.isChecked = true }
        if status.state < .running { status.listeners?.isOverdue = false }
        report(.running, "started", at: time)
    }

    /// Follows the ports that the task has, and those that it waits for.
    package mutating func setPorts(of task: SwarmTask, at time: Timestamp) -> [TaskOperation] {
        ports = PortGate(task)
        if !ports.hasPorts { status.listeners = nil }
        if !ports.hasOwnPorts { status.ownPorts = nil }
        reportRunningIfDue(at: time)
        return []
    }

    /// Follows the service's `ready.*` labels. Without a probe the task is ready; a running task keeps its verdict.
    package mutating func setReadinessProbe(_ isSet: Bool, at time: Timestamp) -> [TaskOperation] {
        if isSet, !hasReadinessProbe, status.state < .running { awaitsReadiness = true }
        hasReadinessProbe = isSet
        return !isSet && (awaitsReadiness || failsProbe) ? readiness(true, "", at: time) : []
    }

    /// Forgets the results of a probe that has been removed, and of a hand-over that is no longer wanted.
    package mutating func followRole(of task: SwarmTask) -> [TaskOperation] {
        if status.roleReport != nil, !task.options.hasPrimaryProbe { status.roleReport = nil }
        if task.isHandingOver != true { status.roleReport?.handOverFailure = nil }
        return []
    }

    /// The status keeps its timestamp, which says since when the task runs.
    private mutating func readiness(_ isReady: Bool, _ reason: String, at time: Timestamp) -> [TaskOperation] {
        if isReady { awaitsReadiness = false }
        guard step == .running else { return [] }
        let message: String = reason.isEmpty ? "not ready" : "not ready: \(reason)"
        // Clients list the error beside the state, and the message only on inspection.
        status.setError(isReady ? nil : message, .notReady)
        if status.state == .running {
            (status.isNotReady, status.message) = isReady ? (nil, "started") : (true, message)
            SidecarGate.show(waitFor: gate.unready, in: &status)
        } else {
            awaitsReadiness = !isReady
            status.message = isReady ? "starting" : message
            reportRunningIfDue(at: time)
        }
        return []
    }

    private mutating func withdrawUnhealthy(_ output: String) -> [TaskOperation] {
        unhealthyOutput = output
        step = .withdrawing
        return [.withdraw]
    }

    private mutating func failed(
        _ operation: TaskOperation, _ reason: String, _ code: StatusReason?, at time: Timestamp
    ) -> [TaskOperation] {
        switch operation {
        case .attachNetwork where step == .creating || step == .created:
            // The namespace must outlast the creation.
            (networkFailure, networkReason) = (reason, code)
            return proceed(at: time)
        case .ensureImage, .attachNetwork, .createContainer:
            guard step == .preparing || step == .creating else { return [] }
            // Something may have been half made: removal is idempotent.
            hasContainer = hasContainer || operation == .createContainer
            let last = TaskEnd(.rejected, "preparing", error: networkFailure ?? reason, networkReason ?? code)
            return end(last, at: time)
        case .startContainer:
            guard step == .starting else { return [] }
            status.containerStatus = status.startedContainer
            return end(TaskEnd(.failed, "starting", error: reason, code), at: time)
        case .withdraw: return receive(.withdrawn, at: time)
        case .stopContainer, .detachNetwork: return []
        case .removeContainer:
            // The slow beat of the agent removes containers that no task wants.
            if step != .ended { step = .gone }
            return []
        }
    }

    private mutating func exited(
        _ code: Int, oomKilled: Bool, _ cause: StatusReason?, at time: Timestamp
    ) -> [TaskOperation] {
        switch step {
        case .starting, .running, .withdrawing, .drained, .stopping: break
        case .idle, .preparing, .creating, .created, .closing, .ended, .removing, .gone: return []
        }
        isUnstarted = false
        status.containerStatus = ContainerStatus(
            containerID: containerID, pid: status.containerStatus?.pid, exitCode: code)
        let last = TaskEnd(
            exitCode: code, oomKilled: oomKilled, cause: cause, unhealthyOutput: unhealthyOutput,
            isWanted: desired <= .complete)
        guard last.reason == .fenced else { return end(last, at: time) }
        status.isInterrupted = true
        return end(TaskEnd(last.state, last.message, error: fence?.endText ?? last.error, .fenced), at: time)
    }

    private mutating func adopt(_ container: AdoptedContainer, at time: Timestamp) -> [TaskOperation] {
        guard step == .idle else { return [] }
        (hasImage, hasNetwork, hasContainer) = (true, true, true)
        switch container {
        case .created where status.state.isTerminal:
            isUnstarted = true
            return end(.shutdown, at: time)
        case .created:
            (step, isAttached, hasNetwork) = (.creating, true, false)
            return [.attachNetwork] + receive(.created, at: time)
        case .running(let pid, let isHealthy):
            isAttached = true
            step = .starting
            var operations = receive(.started(pid: pid), at: time)
            if hasHealthCheck && isHealthy { operations += receive(.health(isHealthy: true, output: ""), at: time) }
            return operations
        case .exited(let code, let cause):
            if status.state.isTerminal {
                step = .ended
                return proceed(at: time)
            }
            step = .running
            // SIGKILL and SIGTERM are how a host that goes down ends a process.
            if code == 137 || code == 143 { status.isInterrupted = true }
            return receive(.exited(code: code, oomKilled: false, cause: cause), at: time)
        case .missing:
            // Preparation begins anew: the image may have come in part, and the namespace is gone.
            (hasImage, hasNetwork, hasContainer) = (false, false, false)
            if status.state.isTerminal {
                step = .ended
                return proceed(at: time)
            }
            guard status.state > (mayAttachDisk || awaitsVolumes ? .ready : .preparing) else { return begin(at: time) }
            status.isInterrupted = true
            let error = "the container was lost while the node was down"
            return end(TaskEnd(.failed, "started", error: error, .containerLost), at: time)
        }
    }

    /// Takes the next step that both what is there and what is wanted allow.
    private mutating func proceed(at time: Timestamp) -> [TaskOperation] {
        let wantsRun = desired <= .running || desired == .complete
        if let failure = gate.failure, wantsRun, step == .created { return end(failure, at: time) }
        switch step {
        case .preparing:
            guard wantsRun else { return end(.shutdown, at: time) }
            guard hasImage, hasNetwork || hasNamespace && !needsInterfacesFirst else { return [] }
            guard !awaitsVolumes, gate.mayCreate, !mayAttachDisk || desired >= .running else {
                if hasNetwork, gate.unprepared == nil { report(.ready, "prepared", at: time) }
                SidecarGate.show(waitFor: gate.unprepared, in: &status)
                return []
            }
            step = .creating
            return [.createContainer]
        case .created:
            if let networkFailure {
                return end(TaskEnd(.rejected, "preparing", error: networkFailure, networkReason), at: time)
            }
            guard wantsRun else { return end(.shutdown, at: time) }
            guard hasNetwork else { return [] }
            if gate.unprepared == nil { report(.ready, "prepared", at: time) }
            let awaited: String? = gate.unprepared ?? (isStartDue ? gate.unstarted : nil)
            SidecarGate.show(waitFor: awaited, in: &status)
            guard isStartDue, gate.mayStart, awaited == nil else { return [] }
            step = .starting
            status.containerStatus = ContainerStatus(containerID: containerID)
            report(.starting, "starting", at: time)
            return [.startContainer]
        case .running:
            guard !wantsRun, gate.stop != .held else { return [] }
            step = .withdrawing
            return [.withdraw]
        case .drained:
            guard !gate.holdsSignal else { return [] }
            step = .stopping
            return [.stopContainer]
        case .closing: return heldEnd.map { end($0, at: time) } ?? []
        case .ended:
            guard removalRequested else { return [] }
            guard hasContainer else {
                step = .gone
                return []
            }
            step = .removing
            return [.removeContainer]
        case .idle:
            guard !wantsRun else { return [] }
            return end(.shutdown, at: time)
        case .creating, .starting, .withdrawing, .stopping, .removing, .gone: return []
        }
    }

    private mutating func end(_ last: TaskEnd, at time: Timestamp) -> [TaskOperation] {
        guard !gate.holdsEnd || status.state.isTerminal else {
            (step, heldEnd) = (.closing, last)
            SidecarGate.showStop(in: &status)
            return []
        }
        if heldEnd.take() != nil { status.isNotReady = nil }
        report(last.state, last.message, error: last.error, last.reason, at: time)
        step = .ended
        let wasAttached = isAttached
        isAttached = false
        // A container that never ran has no log to keep, so its processes need not wait for the task's removal.
        let removal: [TaskOperation] = isUnstarted && !removalRequested ? [.removeContainer] : []
        return (wasAttached ? [.detachNetwork] : []) + removal + proceed(at: time)
    }

    private mutating func report(
        _ state: TaskState, _ message: String, error: String? = nil, _ reason: StatusReason? = nil, at time: Timestamp
    ) {
        guard state > status.state else { return }
        (status.state, status.message, status.timestamp) = (state, message, time)
        status.setError(error, reason)
    }
}
