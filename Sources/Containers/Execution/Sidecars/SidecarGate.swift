import SwarmModel

/// What the other tasks in its network namespace let a task do. The defaults suit a task that is alone.
package struct SidecarGate: Sendable, Equatable {
    enum Stop: Sendable { case free, held, now }

    /// For a sidecar: how far its partner's network is.
    var hasNamespace: Bool = false
    var hasNetwork: Bool = false
    var mayCreate: Bool = true
    var mayStart: Bool = true
    var stop: Stop = .free

    /// For a partner: the names of the sidecars that keep it from being prepared, from starting and from serving.
    var unprepared: String?
    var unstarted: String?
    var unready: String?
    /// How the partner ends if it has not started yet.
    var failure: TaskEnd?
    var holdsSignal: Bool = false
    var holdsEnd: Bool = false

    init() {}

    /// Holds the task where it is, until ``SidecarGroup`` has seen the others.
    init(_ task: SwarmTask) {
        if task.partnerID != nil { (mayCreate, mayStart, stop) = (false, false, .held) }
        guard task.sidecars?.isEmpty == false else { return }
        let name: String? = task.neededSidecars.first?.name
        (unprepared, unstarted, unready, holdsSignal, holdsEnd) = (name, name, name, true, true)
    }

    /// Says in the status which sidecar the task waits for. The task's own errors come first.
    static func show(waitFor name: String?, in status: inout TaskStatus) {
        guard status.err == nil ? name != nil : status.reason == .awaitsSidecar else { return }
        status.setError(name.map { "waiting for sidecar \($0)" }, .awaitsSidecar)
        if status.state == .running { status.isNotReady = name == nil ? nil : true }
    }

    /// Tells the leader to send the task neither traffic nor new sidecars.
    static func showStop(in status: inout TaskStatus) {
        guard !status.isWithdrawn else { return }
        status.setError("ending: waiting for its sidecars to stop", .stoppingSidecars)
        (status.isNotReady, status.roleReport) = (status.state == .running ? true : nil, nil)
    }
}
