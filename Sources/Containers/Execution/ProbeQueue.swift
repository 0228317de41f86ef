import SwarmCore
import SwarmModel

/// Limits the checks that run at the same time. Each target has at most one check in the queue.
///
/// A check needs a place in its service's share, and then one in its stack's. So hanging checks delay neither the
/// other services of their stack nor other stacks.
package struct ProbeQueue: Sendable {
    /// For one stack.
    package static let connectionsMax: Int = 1024
    package static let commandsMax: Int = 32

    private struct Lane: Sendable {
        var services: SharedPool<UInt64>
        var stacks: SharedPool<UInt64>

        init(_ name: String, share: Int) {
            services = SharedPool(PoolLimits(name, places: .max, share: share / 2, reserved: 0, queue: .max, hold: nil))
            stacks = SharedPool(
                PoolLimits(name, places: share * 3 / 2, share: share, reserved: 0, queue: .max, hold: nil))
        }
    }

    private struct Check: Sendable {
        let id: ObjectID
        let owner: PoolOwner
        let lane: Int
    }

    /// Connections, then commands.
    private var lanes: [Lane] = [Lane("probes", share: connectionsMax), Lane("probe commands", share: commandsMax)]
    /// By the number of the run.
    private var checks: [UInt64: Check] = [:]
    private var unstarted: [ObjectID: UInt64] = [:]
    /// The runs that have got their places since the last ``start()``.
    private var admitted: [UInt64] = []
    private var lastRun: UInt64 = 0

    mutating func append(_ id: ObjectID, of target: ProbeTarget, isCommand: Bool) {
        remove(id)
        lastRun += 1
        let check = Check(id: id, owner: PoolOwner(stack: target.stack), lane: isCommand ? 1 : 0)
        (checks[lastRun], unstarted[id]) = (check, lastRun)
        if lanes[check.lane].services.claim(lastRun, for: .group(target.serviceID)) == .granted { claim(lastRun) }
    }

    /// Removes the target's check if it has not started.
    mutating func remove(_ id: ObjectID) {
        if let run = unstarted.removeValue(forKey: id) { _ = finish(run) }
    }

    /// Returns the checks that may start now, each with the number of its run.
    mutating func start() -> [(run: UInt64, id: ObjectID)] {
        let started: [(run: UInt64, id: ObjectID)] = admitted.compactMap { run in checks[run].map { (run, $0.id) } }
        admitted = []
        for check in started { unstarted[check.id] = nil }
        return started
    }

    /// Frees the run's places and returns its target.
    mutating func finish(_ run: UInt64) -> ObjectID? {
        guard let check = checks.removeValue(forKey: run) else { return nil }
        admitted += lanes[check.lane].stacks.release(run)
        for next in lanes[check.lane].services.release(run) { claim(next) }
        return check.id
    }

    private mutating func claim(_ run: UInt64) {
        guard let check = checks[run] else { return }
        if lanes[check.lane].stacks.claim(run, for: check.owner) == .granted { admitted.append(run) }
    }
}
