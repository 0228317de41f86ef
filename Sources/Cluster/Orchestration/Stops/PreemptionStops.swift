import Admission
import Scheduling
package import Store
package import SwarmCore
package import SwarmModel

/// Gives the scheduler its way to ask for stops.
package struct PreemptionStops: Preemptor {
    private let now: Timestamp

    package init(at now: Timestamp) { self.now = now }

    package func allowed(among tasks: [SwarmTask], in draft: StoreDraft) -> [SwarmTask] {
        let tasks: [SwarmTask] = tasks.filter { !Self.isSpared(draft.store.main(of: $0), in: draft.store) }
        guard tasks.contains(where: { draft.store.main(of: $0).options.disruptionMax != nil }) else { return tasks }
        var trial = Workspace(draft: draft, now: now, generator: SeededGenerator(seed: 0))
        return tasks.reversed().filter { trial.requestStop(draft.store.main(of: $0), for: .preemption) }.reversed()
    }

    /// A sidecar stops only with its partner.
    package func preempt(_ task: SwarmTask, for other: ObjectID, in draft: inout StoreDraft) {
        var work = Workspace(draft: draft, now: now, generator: SeededGenerator(seed: 0))
        let main: SwarmTask = draft.store.main(of: task)
        guard work.requestStop(main, for: .preemption) else { return }
        if main.id != task.id { work.requestStop(task, for: .partnerStopped) }
        for id in Set([main.id, task.id]).sorted() {
            guard var victim = work.store.tasks[id] else { continue }
            victim.preemptor = victim.preemptor ?? other
            draft.put(.task(victim))
        }
    }

    /// These states are meant to be short. Their owner can make them last, so not under a negative `max-priority`.
    private static func isSpared(_ task: SwarmTask, in store: ObjectStore) -> Bool {
        guard task.isCanary == true || task.isReplacing || task.options.runOf != nil else { return false }
        return PolicySet(store).policy(of: task.serviceLabels?[StackLabel.namespace]).maxPriority ?? 0 >= 0
    }
}
