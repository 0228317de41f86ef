package import Store
package import SwarmCore
package import SwarmModel

/// Keeps a one-off command within its service's stack, and keeps the two from writing to the same storage.
package struct OneOffCheck {
    let store: ObjectStore

    package init(store: ObjectStore) { self.store = store }

    package func check(_ service: Service) throws(SwarmError) {
        let (spec, old): (ServiceSpec, ServiceSpec?) = (service.spec, store.services[service.id]?.spec)
        guard spec != old || old?.isJob == true else { return }
        guard let name = spec.labels?[ServiceSpec.runOfLabel] ?? old?.labels?[ServiceSpec.runOfLabel] else {
            // A release command may write beside tasks that ran already, and a held version has none.
            let beginsToRun: Bool = service.fillsSlots && store.services[service.id]?.fillsSlots != true
            guard spec.keepsStartingTasks || spec.isJob,
                let run = runWriting(to: Self.guarded(spec), of: spec.name, withReleases: beginsToRun)
            else { return }
            throw SwarmError(
                .failedPrecondition,
                "cannot start service \(spec.name) while the one-off command \(run) writes to its storage: wait for "
                    + "its end, or stop it with `swarmctl service rm \(run)`")
        }
        guard old?.isOneOff != true else {
            throw SwarmError(
                .invalidArgument,
                "a one-off command cannot be updated: remove it, and use `swarmctl service run \(name)`")
        }
        guard old == nil, spec.mode.replicatedJob != nil, !spec.isScheduledJob,
            let parent = store.services.named(name), parent.spec.name == name, !parent.spec.isOneOff,
            parent.spec.labels?[StackLabel.namespace] == spec.labels?[StackLabel.namespace]
        else {
            throw SwarmError(
                .invalidArgument,
                "\(ServiceSpec.runOfLabel) is only for a new job that names a service of its own stack: use "
                    + "`swarmctl service run`")
        }
        guard parent.quarantine == nil else {
            throw SwarmError(
                .failedPrecondition, "cannot run a command of service \(name): release its quarantine first")
        }
        if let writer = writer(of: parent, beside: spec.writableStorage) {
            throw SwarmError(.failedPrecondition, "cannot run the command: \(writer) writes to its storage. Try again")
        }
    }

    /// Names what keeps a command of the service from writing to some of this storage.
    package func writer(of parent: Service, beside storage: [WritableStorage]) -> String? {
        let guarded: [WritableStorage] = Self.overlapping(Self.guarded(parent.spec), storage)
        guard !guarded.isEmpty else { return nil }
        let isRunning: Bool = store.tasks(ofService: parent.id).contains { !$0.status.state.isTerminal }
        if isRunning || parent.spec.keepsStartingTasks { return "service \(parent.spec.name)" }
        return runWriting(to: guarded, of: parent.spec.name).map { "the one-off command \($0)" }
    }

    /// The same for a release command, which runs beside the stable version as a task of the new one would.
    package func writer(beforeReleaseOf parent: Service, beside storage: [WritableStorage]) -> String? {
        let mayShare: Bool =
            parent.spec.startsFirst && !parent.spec.hasSingleWriter
            && DatabaseHandover(to: parent, in: store).place == nil
        guard let stable = parent.stableSpec, !mayShare || stable.hasSingleWriter else {
            let guarded: [WritableStorage] = Self.overlapping(Self.guarded(parent.spec), storage)
            let run: String? = runWriting(to: guarded, of: parent.spec.name, withReleases: false)
            return run.map { "the one-off command \($0)" }
        }
        var running: Service = parent
        running.spec = stable
        return writer(of: running, beside: storage)
    }

    /// The nodes' own gate covers a command that has been removed and is still stopping.
    private func runWriting(to storage: [WritableStorage], of name: String, withReleases: Bool = true) -> String? {
        guard !storage.isEmpty else { return nil }
        return store.services.sorted.first { run in
            guard run.spec.labels?[ServiceSpec.runOfLabel] == name, withReleases || !run.spec.isReleaseJob else {
                return false
            }
            let tasks: [SwarmTask] = store.tasks(ofService: run.id)
            return (tasks.isEmpty || tasks.contains { !$0.status.state.isTerminal })
                && !Self.overlapping(storage, run.spec.writableStorage).isEmpty
        }?.spec.name
    }

    private static func guarded(_ spec: ServiceSpec) -> [WritableStorage] {
        spec.writableStorage.filter { $0.access != .shared }
    }

    /// By the path in the container too, because the service's source may be a template.
    private static func overlapping(_ own: [WritableStorage], _ others: [WritableStorage]) -> [WritableStorage] {
        let (targets, index): (Set<String>, StorageIndex<WritableStorage>) = (
            Set(others.map(\.target)), StorageIndex(others)
        )
        return own.filter { targets.contains($0.target) || index.overlaps($0) }
    }
}

extension Service {
    /// Whether the version that fills its slots has any.
    fileprivate var fillsSlots: Bool { (pendingRelease == nil ? spec : stableSpec)?.keepsStartingTasks == true }
}
