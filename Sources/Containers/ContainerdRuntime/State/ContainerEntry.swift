import Ports
import SwarmCore
import SwarmModel

/// All that the runtime holds in memory for one container.
///
/// The runtime is a reentrant actor, so the container may exit or be removed during any `await`. Each transition
/// therefore checks the current state, and does nothing if it no longer applies. Removal resets everything except
/// `operations`, which belong to calls that are still suspended.
struct ContainerEntry: Sendable {
    enum State: Sendable, Equatable {
        /// Unknown or removed.
        case absent
        /// Has no record yet. Its volumes must not be unmounted or removed.
        case creating(volumes: [String])
        /// A task's container that was not created because its start would fail. Starting it throws this error.
        case unstartable(SwarmError)
        case created
        case running(pid: Int)
        case paused(pid: Int)
        case exited
    }

    /// Calls that are suspended. Each caller resets its own field in a `defer`.
    struct Operations: Sendable, Equatable {
        var starts = 0
        /// Requests to delete the container's task in containerd.
        var deletions = 0
        /// Execs that are being started. A pause waits for them.
        var execStarts = 0
        /// No exec may start while this is set.
        var isPausing = false
        var isChangingLimits = false
        /// Stops, hooks and other calls during which a backup must not freeze the container.
        var thawedCalls = 0
    }

    /// The task of a run that has ended. It holds a shim, a mount and a control group until it is deleted.
    enum EndedTask: Sendable {
        case deletable
        /// The exit is not on disk yet, so the task is its only durable copy.
        case holdsUnsavedExit
    }

    struct Waiter: Sendable {
        var endsAtExit: Bool
        var continuation: AsyncStream<Int>.Continuation

        func resume(with code: Int) {
            continuation.yield(code)
            continuation.finish()
        }
    }

    private(set) var state = State.absent
    /// Set in the states from `created` to `exited`, and in no other.
    private(set) var record: ContainerRecord?
    private(set) var endedTask: EndedTask?
    private(set) var sawOutOfMemory = false
    /// An exit that must not be reported before the start is.
    private var heldExit: ContainerEvent?

    /// Why the node is ending the process, for the event of its exit.
    var exitCause: StatusReason?
    var operations = Operations()
    var health: HealthWatch?
    /// The standard input of a standalone container.
    var input: ExecSession?
    var waiters: [Int: Waiter] = [:]

    // MARK: Queries

    /// Whether the table may drop this entry.
    var isVacant: Bool { state == .absent && operations == Operations() }
    var isCreating: Bool { if case .creating = state { true } else { false } }
    var isRunning: Bool { if case .running = state { true } else { false } }
    var isPaused: Bool { if case .paused = state { true } else { false } }
    var isStarting: Bool { operations.starts > 0 }
    var isDeleting: Bool { operations.deletions > 0 }
    private var isStandalone: Bool { record?.standalone != nil }

    /// A standalone container has no task in containerd until it is started.
    var isAtRest: Bool { isStandalone && state == .created }

    /// Whether anything found under this identifier in containerd or on disk is left over from a crash.
    var isOrphan: Bool { record == nil && !isCreating }

    /// Whether the container could not have a shim that is in use.
    var needsNoShim: Bool { !isCreating && !isDeleting && (record == nil || record?.finishedAt != nil) }

    var isEndedTaskIdle: Bool { endedTask != nil && record?.finishedAt != nil && !isStarting && !isDeleting }

    var needsMountedVolumes: Bool {
        isCreating || isStarting || record != nil && (state != .exited || endedTask != nil)
    }

    var pid: Int? {
        switch state {
        case .running(let pid), .paused(let pid): pid
        case .absent, .creating, .unstartable, .created, .exited: nil
        }
    }

    var volumeNames: [String] {
        if case .creating(let volumes) = state { volumes } else { (record?.mounts ?? []).map(\.name) }
    }

    var info: ContainerInfo? {
        let shown: ContainerState = isRunning ? .running : isPaused ? .paused : state == .created ? .created : .exited
        return record?.info(state: shown, pid: pid)
    }

    // MARK: Creation and removal

    /// Returns false unless the container is absent.
    mutating func beginCreation(volumes: [String]) -> Bool {
        guard state == .absent else { return false }
        state = .creating(volumes: volumes)
        return true
    }

    mutating func reserve(volumes more: [String]) {
        if case .creating(let volumes) = state { state = .creating(volumes: volumes + more) }
    }

    mutating func created(_ record: ContainerRecord) {
        if isCreating { (self.record, state) = (record, .created) }
    }

    /// With a `startFailure`, the container stays known so that its start can report it.
    mutating func creationFailed(startFailure: SwarmError? = nil) {
        if isCreating { state = startFailure.map(State.unstartable) ?? .absent }
    }

    /// Takes over a container from an earlier daemon, in the state that containerd reports.
    mutating func adopt(_ record: ContainerRecord, as found: State, at time: Timestamp) {
        (self.record, state) = (record, found)
        // The earlier daemon did not save the start, or took it for dead. Its exit would otherwise be ignored.
        guard pid != nil, record.startedAt == nil || record.finishedAt != nil else { return }
        updateRecord { ($0.startedAt, $0.finishedAt, $0.exitCode, $0.oomKilled) = (time, nil, nil, false) }
    }

    /// Returns the entry as it was, whose streams and waiters the caller must end. A creation in progress continues.
    mutating func remove() -> ContainerEntry {
        var empty = ContainerEntry()
        empty.operations = operations
        if isCreating { empty.state = state }
        return exchange(&self, with: empty)
    }

    mutating func updateRecord(_ change: (inout ContainerRecord) -> Void) {
        guard var changed = record else { return }
        change(&changed)
        record = changed
    }

    // MARK: Starting

    /// Prepares a standalone container for another run. The last exit code stays visible until the process runs.
    mutating func beginRun() {
        guard record != nil else { return }
        updateRecord { ($0.finishedAt, $0.oomKilled, $0.isHealthy) = (nil, false, nil) }
        (state, exitCause) = (.created, nil)
    }

    /// Returns the events to report, in order: the process may have exited before containerd confirmed its start.
    mutating func started(pid: Int, at time: Timestamp) -> [ContainerEvent] {
        guard let id = record?.id else { return [] }
        record?.startedAt = time
        if record?.finishedAt == nil {
            record?.exitCode = nil
            state = .running(pid: pid)
        }
        return [.started(containerID: id, pid: pid)] + [heldExit.take()].compactMap(\.self)
    }

    /// Undoes `beginRun`, except that the exit code tells why the program could not be run.
    mutating func startFailed(restoring before: ContainerRecord, exitCode: Int) {
        guard record != nil else { return }
        updateRecord { ($0.startedAt, $0.finishedAt, $0.exitCode) = (before.startedAt, before.finishedAt, exitCode) }
        (state, heldExit) = (before.startedAt == nil ? .created : .exited, nil)
    }

    // MARK: Pausing

    /// Returns false if the container is no longer running.
    mutating func paused() -> Bool {
        guard case .running(let pid) = state else { return false }
        state = .paused(pid: pid)
        return true
    }

    /// Returns false if the container is no longer paused.
    mutating func resumed() -> Bool {
        guard case .paused(let pid) = state else { return false }
        state = .running(pid: pid)
        return true
    }

    // MARK: Exiting

    /// False after an exit, and for the process of a standalone container's failed first start.
    var expectsExit: Bool {
        guard let record, record.finishedAt == nil else { return false }
        return !isStandalone || record.startedAt != nil || isStarting
    }

    /// A late event does not count against the container's next run.
    mutating func ranOutOfMemory() {
        if record != nil && record?.finishedAt == nil { sawOutOfMemory = true }
    }

    /// Returns the event to report now: none if the exit is not expected, or if `started` will return it.
    ///
    /// cgroup v1 also notifies a container when a parent group runs out, so events count only with `trustsEvents`.
    mutating func exited(code: Int, at time: Timestamp, wasKilledForMemory: Bool, trustsEvents: Bool = true)
        -> ContainerEvent?
    {
        guard expectsExit, let id = record?.id else { return nil }
        let wasNotified = exchange(&sawOutOfMemory, with: false)
        let oomKilled = wasNotified && trustsEvents || wasKilledForMemory
        updateRecord { ($0.exitCode, $0.finishedAt, $0.oomKilled) = (code, time, oomKilled) }
        (state, endedTask) = (.exited, .holdsUnsavedExit)
        let event = ContainerEvent.exited(
            containerID: id, exitCode: code, oomKilled: oomKilled, at: time, cause: exitCause.take())
        guard isStandalone && isStarting else { return event }
        heldExit = event
        return nil
    }

    /// Notes that an adopted container has no process, and whether containerd still has its task.
    mutating func foundExited(hasTask: Bool) {
        guard record != nil else { return }
        state = .exited
        if endedTask != .holdsUnsavedExit { endedTask = hasTask ? .deletable : nil }
    }

    mutating func exitSaved() {
        if endedTask == .holdsUnsavedExit { endedTask = .deletable }
    }

    mutating func taskDeleted() {
        if endedTask == .deletable { endedTask = nil }
    }
}
