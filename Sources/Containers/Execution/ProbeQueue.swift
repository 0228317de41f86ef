import SwarmCore
import SwarmModel

/// Limits the checks that run at the same time. Each target has at most one check in the queue.
///
/// One service gets at most half of a limit, so that its hanging checks do not delay those of all other services.
package struct ProbeQueue: Sendable {
    package static let connectionsMax: Int = 1024
    package static let commandsMax: Int = 32

    private struct Lane: Sendable {
        let limit: Int
        var waiting: [(id: ObjectID, service: ObjectID)] = []
        var running: [UInt64: (id: ObjectID, service: ObjectID)] = [:]
        var runningByService: [ObjectID: Int] = [:]
    }

    /// Connections, then commands.
    private var lanes: [Lane] = [Lane(limit: connectionsMax), Lane(limit: commandsMax)]
    private var lastRun: UInt64 = 0

    mutating func append(_ id: ObjectID, service: ObjectID, isCommand: Bool) {
        lanes[isCommand ? 1 : 0].waiting.append((id, service))
    }

    /// Removes the target's check if it has not started.
    mutating func remove(_ id: ObjectID) {
        for lane in lanes.indices { lanes[lane].waiting.removeAll { $0.id == id } }
    }

    /// Returns the checks that may start now, oldest first, each with the number of its run.
    mutating func start() -> [(run: UInt64, id: ObjectID)] {
        var started: [(run: UInt64, id: ObjectID)] = []
        for lane in lanes.indices where !lanes[lane].waiting.isEmpty && lanes[lane].running.count < lanes[lane].limit {
            let (limit, waiting) = (lanes[lane].limit, lanes[lane].waiting)
            lanes[lane].waiting = []
            for check in waiting {
                guard lanes[lane].running.count < limit, lanes[lane].runningByService[check.service] ?? 0 < limit / 2
                else {
                    lanes[lane].waiting.append(check)
                    continue
                }
                lastRun += 1
                lanes[lane].running[lastRun] = check
                lanes[lane].runningByService[check.service, default: 0] += 1
                started.append((lastRun, check.id))
            }
        }
        return started
    }

    /// Frees the run's place and returns its target.
    mutating func finish(_ run: UInt64) -> ObjectID? {
        for lane in lanes.indices {
            guard let check = lanes[lane].running.removeValue(forKey: run) else { continue }
            let others: Int = (lanes[lane].runningByService[check.service] ?? 1) - 1
            lanes[lane].runningByService[check.service] = others > 0 ? others : nil
            return check.id
        }
        return nil
    }
}
