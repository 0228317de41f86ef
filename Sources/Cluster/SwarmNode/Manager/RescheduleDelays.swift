import Store
import SwarmCore
import SwarmModel

/// The `reschedule.after` values of the tasks that are on a silent node or wait for it, and of its volumes.
///
/// Only the leader can measure silence, on its monotonic clock. It stores the longest delay that has expired in the
/// node's status, and the planner derives the rest.
struct RescheduleDelays {
    /// Labels and tasks can change while a node is silent, so they are read again this often.
    static let checkInterval: Duration = .seconds(1)

    private var delays: Set<Duration> = []

    init(of node: ObjectID, in store: ObjectStore) {
        func add(_ task: SwarmTask) {
            guard task.desiredState <= .complete, let delay = task.options.rescheduleAfter else { return }
            delays.insert(delay)
        }
        store.forEachTask(onNode: node, add)
        store.forEachPendingTask { if $0.volumeNode == node { add($0) } }
        for volume in store.volumes.owned(by: node) {
            if let delay = LossVerdict.delay(of: volume, in: store) { delays.insert(delay) }
        }
    }

    /// The next value of ``NodeStatus/expiredDelay``. A nil `silence` is endless.
    func expired(after silence: Duration?, stored: Int64?) -> Int64? {
        let longest: Duration? = delays.filter { $0 <= silence ?? $0 }.max()
        return [longest?.wholeNanoseconds, stored].compactMap(\.self).max()
    }
}
