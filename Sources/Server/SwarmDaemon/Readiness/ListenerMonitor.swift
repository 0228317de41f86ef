import Execution
import SwarmCore
import SwarmModel
import SwarmNode

/// Reads the tasks' sockets when ``ListenerSchedule`` says so, one batch at a time, and tells the agent.
@NodeLoop
final class ListenerMonitor {
    /// The tasks of one sweep. `Scripts/bench listeners` measures what they cost.
    private static let sweepSize: Int = 16

    private let context: NodeContext
    private let driver: NodeDriver
    private var schedule: ListenerSchedule = ListenerSchedule(sweepSize: sweepSize)
    private var timer: (at: Instant, cancel: CancelTimer)?
    private var isReading: Bool = false

    init(_ context: NodeContext, _ driver: NodeDriver) { (self.context, self.driver) = (context, driver) }

    func set(_ task: ObjectID, _ watch: PortWatch?, hasHadTime: Bool) {
        schedule.set(task, watch, hasHadTime: hasHadTime, at: context.clock.now())
        setTimer()
    }

    /// The next session's agent lists its tasks again.
    func removeAll() { schedule = ListenerSchedule(sweepSize: Self.sweepSize) }

    private func setTimer() {
        guard !isReading, let deadline = schedule.deadline, timer.map({ deadline < $0.at }) ?? true else { return }
        timer?.cancel()
        // The short delay gathers tasks that start together into one batch.
        let cancel: CancelTimer = context.clock.schedule(after: max(deadline - context.clock.now(), .milliseconds(20)))
        {
            (self.timer, self.isReading) = (nil, true)
            Task { await self.read() }
        }
        timer = (deadline, cancel)
    }

    private func read() async {
        let due: [(id: ObjectID, watch: PortWatch)] = schedule.takeDue(at: context.clock.now())
        let readings = await context.ports.sockets?.read(due.map(\.watch)) ?? due.map { _ in .hidden }
        for (task, reading) in zip(due, readings) {
            guard let report = schedule.record(reading, of: task.id, task.watch, at: context.clock.now()) else {
                continue
            }
            driver.step(.agent(.task(task.id, report.event(of: task.watch))))
        }
        isReading = false
        setTimer()
    }
}
