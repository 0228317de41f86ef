import Admission
package import Allocation
import Orchestration
package import Scheduling
package import Store
package import SwarmCore
package import SwarmModel

/// What one planning pass decided.
package struct Plan: Sendable {
    package var actions: [StoreAction]
    /// When to plan again although nothing changes.
    package var revisitAt: Timestamp?
    /// What the next plan of this leadership need not look at.
    package var settled = SettledServices()
}

/// Orchestrate, allocate, schedule: one pure function from a snapshot to one transaction.
package enum Planner {
    /// One transaction changes at most this many objects, and fewer when they are large; the next pass goes on.
    package static let maximumActions = 500

    /// The last of the three steps alone, without a limit.
    package static func schedule(
        _ store: ObjectStore, at now: Timestamp, loads: [ObjectID: NodeLoad] = [:]
    ) -> [StoreAction] {
        var draft = StoreDraft(store, maximumActions: .max)
        Scheduler.schedule(&draft, at: now, loads: loads, preemptor: PreemptionStops(at: now))
        return draft.actions
    }

    package static func plan(
        _ store: ObjectStore, at now: Timestamp, facts: AllocationFacts, maximumActions: Int = Planner.maximumActions,
        seed: UInt64, loads: [ObjectID: NodeLoad] = [:]
    ) -> Plan {
        guard store.cluster != nil else { return Plan(actions: [], revisitAt: nil) }
        var draft = StoreDraft(store, maximumActions: maximumActions)
        var generator = SeededGenerator(seed: seed)
        DateRepair.run(in: &draft, at: now)
        let revisit = Reconciler.reconcile(&draft, at: now, using: &generator)
        ReleaseStart.run(in: &draft, at: now, using: &generator)
        Allocator.allocate(&draft, at: now, facts: facts)
        Scheduler.schedule(&draft, at: now, loads: loads, preemptor: PreemptionStops(at: now)) {
            PolicySet(store).policy(of: $0).weight
        }
        let actions = draft.actions
        // A service's part of the plan may be dropped, and must then be made again.
        for service in Set(actions.map { ManagerMachine.service(of: $0, store) }) { draft.unsettle(service) }
        return Plan(actions: actions, revisitAt: draft.isFull ? now : revisit, settled: draft.store.settled)
    }
}
