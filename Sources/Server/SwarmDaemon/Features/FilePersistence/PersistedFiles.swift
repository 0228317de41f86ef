import CoreMetrics
import Dispatching
import Logging
import Ports
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// Restores the `persist.file` of this node's tasks before they start, and saves it when it changes.
@NodeLoop
final class PersistedFiles {
    /// How long a start waits for a manager that can send the file.
    private static let restoreTimeout: Duration = .seconds(30)
    /// How long the report of a task's exit waits for the last save.
    private static let exitTimeout: Duration = .seconds(3)

    @NodeLoop private final class Watch {
        let task: ObjectID
        let file: TaskFile
        var schedule: SaveSchedule = SaveSchedule()
        /// The poll or last save in progress. Saves of one file never overlap.
        var work: Task<Void, Never>?
        var hasExited: Bool = false
        var retryAt: Instant = .zero
        /// Logged once, until it changes or a save succeeds.
        var lastFailure: String?

        init(task: ObjectID, file: TaskFile) { (self.task, self.file) = (task, file) }
    }

    private let context: NodeContext
    private let view: NodeView
    private let calls: PersistedFileCalls
    /// By container.
    private var watches: [String: Watch] = [:]
    /// By task, for the tasks of `scanned` that have the option.
    private var paths: [ObjectID: String] = [:]
    private var scanned: TaskList = TaskList()

    init(_ context: NodeContext, _ view: NodeView) {
        (self.context, self.view, calls) = (context, view, PersistedFileCalls(view: view))
    }

    /// Polls the files until the task is cancelled.
    func run() async {
        while await context.clock.tick(every: SaveSchedule.pollInterval) {
            updateWatches()
            for watch in watches.values where watch.work == nil && !watch.hasExited {
                watch.work = Task {
                    await poll(watch)
                    watch.work = nil
                }
            }
            // The next poll retries after a failure.
            try? await calls.keepFiles()
        }
    }

    // MARK: Restoring

    func hasFile(_ containerID: String) -> Bool {
        updateWatches()
        return watches[containerID] != nil
    }

    /// Throws if a saved file may exist and was not restored. The task would otherwise start empty and overwrite it.
    func restore(_ containerID: String) async throws(SwarmError) {
        // Without a container the start fails, and gives the better reason.
        guard let watch = watches[containerID], await info(of: watch)?.state == .created else { return }
        do throws(SwarmError) {
            if let saved = try await load(watch) { try await watch.file.write(saved, at: context.clock.timestamp()) }
        } catch {
            throw SwarmError(error.code, "failed to restore the persisted file \(watch.file.path): \(error)")
        }
    }

    private func load(_ watch: Watch) async throws(SwarmError) -> PersistedFile? {
        let deadline: Instant = context.clock.now() + Self.restoreTimeout
        while true {
            do throws(SwarmError) { return try await calls.load(forTask: watch.task) } catch {
                let isFinal: Bool = [.permissionDenied, .failedPrecondition, .invalidArgument].contains(error.code)
                guard !isFinal, context.clock.now() < deadline else { throw error }
            }
            await view.managers.waitToRetry()
        }
    }

    // MARK: Saving

    /// Calls `report` at once, or for an exit after the last save of the container's file. The replacement starts only
    /// after the exit is reported, so it gets what the task wrote while it stopped.
    func forward(_ event: ContainerEvent, to report: @escaping @NodeLoop () -> Void) {
        guard case .exited(let id, _, _, _, _) = event, let watch = watches[id], !watch.hasExited else {
            return report()
        }
        watch.hasExited = true
        var pending: (@NodeLoop () -> Void)? = report
        let cancelTimeout: CancelTimer = context.clock.schedule(after: Self.exitTimeout) { pending.take()?() }
        Task {
            await watch.work?.value
            // A container that never started may have its image's file in place of the restored one.
            if await info(of: watch)?.startedAt != nil {
                await save(watch) { stamp in stamp.map(watch.schedule.isUnsaved) == true }
            }
            cancelTimeout()
            pending.take()?()
        }
    }

    private func poll(_ watch: Watch) async {
        guard watch.retryAt <= context.clock.now(), await info(of: watch)?.state == .running else { return }
        await save(watch) { stamp in watch.schedule.observe(stamp, at: context.clock.now()) }
    }

    private func save(_ watch: Watch, if isDue: (SaveSchedule.Stamp?) -> Bool) async {
        do throws(SwarmError) {
            let stamp: SaveSchedule.Stamp? = try await watch.file.stamp()
            guard isDue(stamp), let stamp, let file = try await watch.file.read(ifStill: stamp) else { return }
            do throws(SwarmError) { try await calls.save(file, ofTask: watch.task) } catch {
                watch.retryAt = context.clock.now() + view.managers.backOff()
                throw error
            }
            watch.schedule.didSave(stamp)
            watch.lastFailure = nil
            Self.countSave(result: "ok")
        } catch {
            Self.countSave(result: "error")
            guard watch.lastFailure != error.description else { return }
            watch.lastFailure = error.description
            context.logger.warning(
                "failed to save a task's persisted file; its replacement would get the last saved copy",
                metadata: ["task.id": "\(watch.task)", "path": "\(watch.file.path)", "error": "\(error)"])
        }
    }

    private static func countSave(result: String) {
        Counter(
            "swarmd_persisted_file_saves_total", help: "Attempts to save a task's persisted file.",
            labels: [("result", result)]
        ).increment()
    }

    // MARK: The assigned tasks

    private func info(of watch: Watch) async -> ContainerInfo? {
        // Fails only for a container that does not exist.
        try? await context.runtime.inspect(watch.file.containerID)
    }

    private func updateWatches() {
        let tasks: TaskList = view.assignedTasks
        let (changed, removed): ([SwarmTask], [ObjectID]) = tasks.changes(since: scanned)
        scanned = tasks
        for id in removed { paths[id] = nil }
        for task in changed { paths[task.id] = task.options.persistFile }
        watches = watches.filter { paths[$0.value.task] != nil }
        for (task, path) in paths {
            guard let id = view.containerID(ofTask: task), watches[id] == nil else { continue }
            watches[id] = Watch(task: task, file: TaskFile(runtime: context.runtime, containerID: id, path: path))
        }
    }
}
