import Store
import SwarmCore
import SwarmModel

/// A slot whose node has just returned. Its status is from before the outage, and the node may have rebooted.
struct ReturningSlot {
    /// A node reports as soon as it has a session, but only what has changed.
    static let reportTime: Duration = .seconds(10)

    private let name: String
    private let end: Timestamp

    /// The last such slot beside the unit's; nil if there is none.
    init?(beside unit: TaskUnit, in store: ObjectStore, at now: Timestamp) {
        var found: [(end: Timestamp, name: String)] = []
        store.forEachTask(ofService: unit.service.id) { task in
            guard task.isServing, !unit.sharesSlot(with: task),
                let time = store.nodes[task.nodeID ?? ""]?.status.returnedAt, task.status.timestamp < time, time <= now,
                now < time + Self.reportTime
            else { return }
            found.append((time + Self.reportTime, task.displayName))
        }
        guard let last = found.max(by: <) else { return nil }
        name = last.name
        end = last.end
    }

    func answer(for protection: StopProtection) -> StopAnswer {
        .wait(protection, subject: "the node of \(name) to report", until: end)
    }
}
