import ContainerdRuntime
import CoreMetrics
import Execution
import Logging
import Ports
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// Counts a draining task's connections and runs its pre-stop command. No failure here keeps a task from stopping.
@NodeLoop
struct DrainRunner {
    private static let loggedOutputLength: Int = 200

    let context: NodeContext
    let driver: NodeDriver

    func perform(_ effect: DrainEffect, for task: ObjectID) {
        let generation: Int = driver.generation
        switch effect {
        case .countConnections(let containerID, let namespace, let countsRecentClients):
            Task {
                let count: Int = await countConnections(
                    of: task, containerID, in: namespace, countsRecentClients: countsRecentClients)
                driver.step(.drain(task: task, .counted(count)), of: generation)
            }
        case .runPreStop(let containerID, let command, let timeout):
            let run: Task<Void, Never> = Task {
                await runPreStop(command, of: task, in: containerID)
                driver.step(.drain(task: task, .preStopEnded), of: generation)
            }
            let cancelTimeout: CancelTimer = context.clock.schedule(after: timeout) { run.cancel() }
            Task {
                await run.value
                cancelTimeout()
            }
        case .finished(let summary): DrainMetrics.record(summary, of: task, context.logger)
        }
    }

    private func countConnections(
        of task: ObjectID, _ containerID: String, in namespace: String?, countsRecentClients: Bool
    ) async -> Int {
        do throws(SwarmError) {
            if let namespace {
                return try await context.ports.network.busyConnections(
                    inNamespace: namespace, countsRecentClients: countsRecentClients)
            }
            let pids: [Int] = try await context.runtime.processes(containerID).map(\.pid)
            return try await context.ports.network.busyConnections(
                ofProcesses: pids, countsRecentClients: countsRecentClients)
        } catch {
            // The task may have exited by itself.
            guard (try? await context.runtime.inspect(containerID))?.state == .running else { return 0 }
            context.logger.warning(
                "failed to count a task's connections; stopping it without waiting for them",
                metadata: ["task.id": "\(task)", "error": "\(error)"])
            return 0
        }
    }

    private func runPreStop(_ command: String, of task: ObjectID, in containerID: String) async {
        let failure: String
        do throws(SwarmError) {
            let result: CommandResult = try await context.runtime.runCommand(
                ["/bin/sh", "-c", command], in: containerID)
            guard result.exitCode != 0 else { return }
            failure = "exit code \(result.exitCode): \(result.output.prefix(Self.loggedOutputLength))"
        } catch { failure = error.description }
        DrainMetrics.preStopFailures.increment()
        context.logger.warning(
            "the pre-stop command failed; the task is stopped anyway",
            metadata: ["task.id": "\(task)", "error": "\(Task.isCancelled ? "timed out" : failure)"])
    }
}

/// The metrics and log lines of drains.
enum DrainMetrics {
    static let preStopFailures: Counter = Counter(
        "swarmd_pre_stop_failures_total", help: "Pre-stop commands that failed or timed out.")
    private static let durations: Recorder = Recorder(
        "swarmd_task_drain_duration_seconds", help: "Time from a task's withdrawal until its stop signal.",
        buckets: [0.01, 0.05, 0.1, 0.25, 1, 2.5, 5, 10, 30, 60, 300])
    private static let loggedNodesMax: Int = 20

    static func record(_ summary: TaskDrain.Summary, of task: ObjectID, _ logger: Logger) {
        durations.record(summary.duration / .seconds(1))
        if summary.isUnconfirmed {
            countTimeout(of: "leader")
            logger.warning(
                "no leader confirmed that other nodes have stopped routing to a task; stopping it anyway",
                metadata: ["task.id": "\(task)"])
        }
        if summary.remainingConnections > 0 {
            countTimeout(of: "connections")
            logger.info(
                "drain.timeout has passed; stopping a task that has open connections",
                metadata: ["task.id": "\(task)", "connections": "\(summary.remainingConnections)"])
        }
    }

    static func recordUnconfirmed(by nodes: [ObjectID], _ logger: Logger) {
        countTimeout(of: "nodes")
        logger.warning(
            "nodes did not confirm a change of their load balancers in time; check that swarmd runs on them",
            metadata: ["nodes": "\(nodes.prefix(loggedNodesMax).joined(separator: " "))", "count": "\(nodes.count)"])
    }

    private static func countTimeout(of wait: String) {
        Counter("swarmd_drain_timeouts_total", help: "Waits of drains that timed out.", labels: [("wait", wait)])
            .increment()
    }
}
