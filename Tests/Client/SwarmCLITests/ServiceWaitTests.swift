import Compose
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmCLI

/// What the wait for one service draws and says. ComposeTests has what it decides.
@Suite struct ServiceWaitTests {
    static let node = Node(
        id: "n", description: NodeDescription(hostname: "node1"), status: NodeStatus(state: "ready"))

    static func seen(
        _ states: [TaskState], update: UpdateStatus? = nil, err: String? = nil, mode: ServiceMode? = nil
    ) -> ServiceProgress {
        let replicated = ServiceMode(replicated: ReplicatedMode(replicas: UInt64(states.count)))
        let spec = ServiceSpec(name: "web", mode: mode ?? replicated)
        let tasks = states.enumerated().map { index, state in
            SwarmTask(
                id: "t\(index)", serviceID: "svc", slot: spec.isGlobal ? nil : index + 1,
                nodeID: index == 0 ? "n" : "other", status: TaskStatus(state: state, err: err),
                desiredState: state == .shutdown ? .shutdown : .running)
        }
        let service = Service(id: "svc", spec: spec, updateStatus: update)
        return ServiceProgress(service, tasks: tasks, current: Set(tasks.map(\.id)), lost: [])
    }

    private func lines(_ seen: ServiceProgress, _ state: Settling.State? = nil) -> [String] {
        TaskBars.lines(seen, state, name: "web", nodes: [Self.node]).map(\.text).filter { !$0.isEmpty }
    }

    @Test func `each task has a bar, and the last line counts the monitoring down`() {
        #expect(
            lines(Self.seen([.preparing, .running])) == [
                "overall progress: 1 out of 2 tasks", "1/2: preparing [=====>    ]", "2/2: running   [=========>]",
            ])
        let running = Self.seen([.running])
        #expect(
            lines(running, .monitoring(.milliseconds(2500))).last
                == "verify: Waiting 3 seconds to verify that tasks are stable...")
        #expect(lines(running, .over).last == "verify: Service web converged")
    }

    @Test func `an unreachable service is never called converged`() {
        var seen = Self.seen([.running])
        seen.verdict = ServiceVerdict(.unreachable, .wrongPort, "it listens elsewhere", remedy: "Change the port.")
        #expect(lines(seen, .awaitingClients).last == "verify: Service is unreachable: it listens elsewhere")
        #expect(lines(seen, .over).last == "verify: Service is unreachable")
    }

    @Test func `a task's error takes the place of its bar, and a long one is cut`() {
        #expect(lines(Self.seen([.ready], err: "waiting for volume data")).last == "1/1: waiting for volume data")
        let long = Self.seen([.pending], err: String(repeating: "x", count: 200))
        #expect(lines(long).last == "1/1: " + String(repeating: "x", count: 74) + "…")
    }

    @Test func `above twenty tasks only the header is shown`() {
        #expect(lines(Self.seen(Array(repeating: .running, count: 21))) == ["overall progress: 21 out of 21 tasks"])
    }

    @Test func `a global service shows the nodes that it runs on`() {
        let global = ServiceMode(global: GlobalMode())
        #expect(lines(Self.seen([], mode: global)) == ["overall progress: waiting for new tasks"])
        #expect(
            lines(Self.seen([.starting, .shutdown], mode: global))
                == ["overall progress: 0 out of 1 tasks", "node1: starting  [=======>  ]"])
    }

    @Test func `a rollback says so in its header`() {
        let rolling = UpdateStatus(state: "rollback_started", message: "update rolled back due to failure")
        #expect(
            lines(Self.seen([.running], update: rolling)).prefix(2) == [
                "rollback: update rolled back due to failure",
                "overall progress: rolling back update: 1 out of 1 tasks",
            ])
    }

    @Test func `a job counts its completions`() {
        let job = ServiceMode(replicatedJob: ReplicatedJobMode(maxConcurrent: 2, totalCompletions: 2))
        #expect(lines(Self.seen([.complete, .running], mode: job)).first == "job progress: 1 out of 2 complete")
        #expect(lines(Self.seen([.complete, .complete], mode: job)).last == "job complete")
    }

    private func failure(_ state: String, _ message: String, isRollback: Bool = false) -> String? {
        let seen = Self.seen([.running], update: UpdateStatus(state: state, message: message))
        var rollout = StackRollout(afterWriting: "svc", isRollback: isRollback)
        rollout.receive(.observed(["svc": seen]))
        return rollout.failures.first.map { ServiceWait.updateFailure(of: seen) ?? $0.reason }
    }

    @Test func `a pause and a rollback fail the wait, unless the rollback was asked for`() {
        #expect(failure("paused", "held") == "service update paused: held")
        #expect(failure("rollback_paused", "held") == "service rollback paused: held")
        #expect(
            failure("rollback_completed", "rollback completed: it crashed") == "service update rolled back: it crashed")
        #expect(failure("rollback_completed", "rollback completed") == "service web: its update was rolled back")
        #expect(failure("rollback_completed", "rollback completed", isRollback: true) == nil)
    }

    @Test func `a quarantined canary fails the wait, also at a manual step`() {
        let message = "canary at 10%, waiting for promotion: task web.1 is quarantined"
        #expect(failure("updating", message) == message)
    }

    @Test func `an outage is retried within a limit, and a refusal is not`() {
        var outage = Outage()
        let retries = [0, 119, 120].map {
            outage.retries(after: SwarmError(.unavailable, ""), at: .zero + .seconds($0))
        }
        #expect(retries == [true, true, false])
        #expect(!Outage.isTemporary(SwarmError(.notFound, "")))
    }

    @Test func `one of several waits may fail, and Ctrl-C ends them all`() async throws {
        #expect(try await Wait.problem { throw CommandFailure("paused") } == "paused")
        let interruption = CommandFailure("", status: StackStatus.interrupted)
        await #expect(throws: interruption) { try await Wait.problem { throw interruption } }
    }
}
