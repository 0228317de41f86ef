import Store
import SwarmCore
package import SwarmModel

/// One service's tasks and recent failures on each node.
struct ServiceTally {
    /// A node on which so many tasks of a service have failed of late takes others only when no other node does.
    ///
    /// Docker counts to five. Here nothing but the tasks' history is counted, so that every leader finds the same. By
    /// default a slot keeps four tasks that have ended, and a single replica must get away from a bad node, too.
    static let failuresMin = 3
    /// For how long a failure is held against its node.
    static let failuresRemembered: Duration = .seconds(300)

    var counts: [Int]
    /// 0 for fewer failures than ``failuresMin``.
    let failures: [Int]
    /// 1 for a node under pressure, and 2 for one that has lately had no room for a task of the service.
    let shortages: [Int]

    init(of service: ObjectID, in store: ObjectStore, _ ledger: NodeLedger, at now: Timestamp) {
        var counts = Array(repeating: 0, count: ledger.nodes.count)
        var failures = counts
        var shortages = ledger.pressures
        var hasFailures = false
        // Failures of an earlier template do not count against this one.
        let template = store.services[service]?.spec.taskTemplate
        let index: PlacementIndex = store.lookups.placement
        index.forEachNode(of: service) { node, count in
            if let position = ledger.positions[node] { counts[position] = count }
        }
        let since: Timestamp = now + (.zero - max(Self.failuresRemembered, Redirection.period))
        for id in index.failedTasks(of: service, after: since) {
            guard let task = store.tasks[id], let position = ledger.positions[task.nodeID ?? ""] else { continue }
            guard task.status.isInterrupted != true else {
                if Redirection.expiry(of: task, at: now) != nil { shortages[position] = 2 }
                continue
            }
            if task.hasFailed, task.status.timestamp + Self.failuresRemembered > now,
                template?.meansSame(as: task.spec) == true
            {
                failures[position] += 1
                hasFailures = true
            }
        }
        (self.counts, self.shortages) = (counts, shortages)
        self.failures = hasFailures ? failures.map { $0 < Self.failuresMin ? 0 : $0 } : failures
    }
}

extension SwarmTask {
    /// Whether it failed on its node, and not because the node no longer suited it.
    package var hasFailed: Bool {
        (status.state == .failed || status.state == .rejected) && !status.isNodeUnsuitable
    }
}
