package import Store
package import SwarmModel

/// The scheduler chooses victims, but stops none itself.
package protocol Preemptor {
    /// Those of the tasks that may all stop together, in their order. The first ones are spared.
    func allowed(among tasks: [SwarmTask], in draft: StoreDraft) -> [SwarmTask]
    /// Stops the task to make room for `other`.
    func preempt(_ task: SwarmTask, for other: ObjectID, in draft: inout StoreDraft)
}
