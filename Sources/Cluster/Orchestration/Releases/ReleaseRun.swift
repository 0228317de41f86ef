package import Store
package import SwarmCore
package import SwarmModel

/// How far the job of a release command has come. It follows from the store alone, so a new leader runs nothing twice.
package struct ReleaseRun {
    enum Result: Equatable {
        case succeeded
        /// The text follows "the release command".
        case failed(String)
    }

    package let job: Service
    /// Oldest first. There are several only if a node has passed one on before it started.
    package let tasks: [SwarmTask]
    private let store: ObjectStore

    package init(_ job: Service, in store: ObjectStore) {
        self.job = job
        self.store = store
        tasks = store.tasks(ofService: job.id).sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
    }

    /// The runs that a service still has, oldest first.
    package static func all(of service: Service, in store: ObjectStore) -> [ReleaseRun] {
        store.services(with: .jobOrPriority)
            .filter { $0.spec.isReleaseJob && store.parent(of: $0.spec)?.id == service.id }
            .sorted { $0.createdAt < $1.createdAt }.map { ReleaseRun($0, in: store) }
    }

    /// A task that may still run an earlier command of the service. Its job may have been removed.
    package static func unfinishedTask(of service: Service, in store: ObjectStore) -> SwarmTask? {
        let removed: [SwarmTask] =
            store.taskIDsToRemove.compactMap { store.tasks[$0] } + store.lostServices.flatMap(store.tasks(ofService:))
        let own: [SwarmTask] = removed.filter { $0.runsReleaseCommand && $0.options.runOf == service.spec.name }
        return (all(of: service, in: store).flatMap(\.tasks) + own).first { mayRun($0, in: store) }
    }

    /// Nothing is gained by waiting for a node that is down.
    static func mayRun(_ task: SwarmTask, in store: ObjectStore) -> Bool {
        guard !task.isStopped, let node = task.nodeID.flatMap({ store.nodes[$0] }) else { return false }
        return !node.cannotStop(task)
    }

    var hasSucceeded: Bool { tasks.contains { $0.status.state == .complete } }

    /// When the command is stopped, by the `update.deadline` of that spec.
    package func deadline(under spec: ServiceSpec) -> Timestamp? {
        spec.options.updateDeadline.map { store.settled.clock.start(of: $0, dated: job.createdAt) + $0 }
    }

    /// It is nil while the command may still succeed.
    func result(for service: Service, at now: Timestamp) -> Result? {
        guard !hasSucceeded else { return .succeeded }
        let ended: SwarmTask? = tasks.last.flatMap { $0.isStopped && !$0.status.isRedirected ? $0 : nil }
        if let ended, ended.isCurrent { return .failed(ending(of: ended, for: service)) }
        if let limit = service.spec.options.updateDeadline, let end = deadline(under: service.spec), end <= now {
            let wait: String = tasks.last.flatMap { $0.hasStarted ? nil : ": its task " + blocker(of: $0) } ?? ""
            return .failed(
                "did not finish within \(GoDuration.format(limit.wholeNanoseconds)) (update.deadline)" + wait)
        }
        return ended.map { .failed("was stopped before its end, as its task " + blocker(of: $0)) }
    }

    /// What the task waits for, or how it has ended, to follow its name.
    package func blocker(of task: SwarmTask) -> String {
        ProgressDeadline(of: job, in: store, since: job.createdAt).blocker(of: task)
    }

    private func ending(of task: SwarmTask, for service: Service) -> String {
        guard let code = task.status.containerStatus?.exitCode, code > 0, task.status.isInterrupted != true,
            task.status.reason != .commandFailed
        else { return "failed: its task " + blocker(of: task) }
        let writable: [String] = service.spec.writableStorage.map(\.target)
        let guarded: [String] = (task.spec.containerSpec?.mounts ?? []).filter { $0.readOnly == true }
            .compactMap(\.target).filter(writable.contains)
        var text: String = "exited with \(code)"
        if task.status.reason == .outOfMemory { text += ", as it ran out of memory" }
        if !guarded.isEmpty {
            text +=
                "; \(guarded.joined(separator: ", ")) was read-only, because the running version writes there. If the "
                + "command must write there too, use the update order start-first, or scale the service to 0"
        }
        if let sidecar = store.sidecars(of: service).first {
            text += "; it ran without the sidecar \(sidecar.spec.name)"
        }
        return text
    }
}
