package import SwarmCore

/// The rule by which a node keeps a task without a leader, and by which a leader knows that the task is dead.
///
/// The node keeps the task while one of three groups vouches for it: half of the managers, half of all witnesses, or
/// all of several workers. The leader needs so many witnesses that have not vouched that no group can be complete.
/// Both sides read the same stored terms, so nodes that join or leave during an outage change nothing.
package struct FenceTerms: Sendable, Hashable, Codable {
    private typealias Group = (members: [ObjectID], needed: Int)

    /// It outlasts an election and a daemon's restart, and a failover still takes less than 35 s.
    package static let standardLease: Duration = .seconds(24)

    /// The task's node. It is one of the witnesses, and always vouches for itself.
    package let holder: ObjectID
    private let managers: [ObjectID]
    private let workers: [ObjectID]
    private let leaseNanoseconds: Int64

    package init(holder: ObjectID, managers: [ObjectID], workers: [ObjectID], lease: Duration = standardLease) {
        self.holder = holder
        self.managers = managers
        self.workers = workers
        leaseNanoseconds = lease.wholeNanoseconds
    }

    package var lease: Duration { .nanoseconds(leaseNanoseconds) }
    /// The witnesses other than the holder.
    package var witnesses: [ObjectID] { (managers + workers).filter { $0 != holder } }
    /// False if the holder completes a group alone, as an only manager or one of two nodes does.
    package var needsLease: Bool { !isComplete { $0 == holder } }

    /// The node's half. It returns the latest time since which a whole group has vouched.
    package func leaseStart(vouchedAt: [ObjectID: Instant]) -> Instant? {
        witnesses.compactMap { vouchedAt[$0] }.sorted(by: >).first { start in
            isComplete { $0 == holder || vouchedAt[$0].map { $0 >= start } == true }
        }
    }

    /// The leader's half. `quiet` has the time for which each witness has surely not vouched for the holder.
    package func hasLapsed(quiet: [ObjectID: Duration]) -> Bool {
        !isComplete { $0 == holder || quiet[$0] ?? .zero < Lease.withMargin(lease) }
    }

    private func isComplete(with vouches: (ObjectID) -> Bool) -> Bool {
        let all: [ObjectID] = managers + workers
        let groups: [Group] = [
            (managers, max((managers.count + 1) / 2, 1)), (all, (all.count + 1) / 2), (workers, max(workers.count, 2)),
        ]
        return groups.contains { $0.members.count(where: vouches) >= $0.needed }
    }

    enum CodingKeys: String, CodingKey {
        case holder = "Holder", managers = "Managers", workers = "Workers", leaseNanoseconds = "Lease"
    }
}
