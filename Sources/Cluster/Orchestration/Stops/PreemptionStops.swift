import Scheduling
package import Store
package import SwarmCore
package import SwarmModel

/// Gives the scheduler its way to ask for stops.
package struct PreemptionStops: Preemptor {
    private let now: Timestamp

    package init(at now: Timestamp) { self.now = now }

    package func allowed(among tasks: [SwarmTask], in draft: StoreDraft) -> [SwarmTask] {
        guard tasks.contains(where: { $0.options.disruptionMax != nil }) else { return tasks }
        var trial = Workspace(draft: draft, now: now, generator: SeededGenerator(seed: 0))
        return tasks.reversed().filter { trial.requestStop($0, for: .preemption) }.reversed()
    }

    package func preempt(_ task: SwarmTask, for other: ObjectID, in draft: inout StoreDraft) {
        var work = Workspace(draft: draft, now: now, generator: SeededGenerator(seed: 0))
        guard work.requestStop(task, for: .preemption), var victim = work.store.tasks[task.id] else { return }
        victim.preemptor = other
        draft.put(.task(victim))
    }
}
