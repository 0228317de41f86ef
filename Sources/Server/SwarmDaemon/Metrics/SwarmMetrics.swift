import Dispatching
import Membership
import Monitoring
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// The metrics of a node's part in its swarm. They are copied from the machine on the loop, and written elsewhere.
struct SwarmMetrics: Sendable {
    private struct Gossip {
        var members: [Member]
        var statistics: MembershipStatistics
        var localHealth: Int
        var queued: Int
    }

    let nodeID: ObjectID
    /// Nil on a worker.
    let manager: ManagerMetrics?
    private let gossip: Gossip?
    private let tasks: TaskCounts
    private let assigned: TaskList

    /// Nil if the node is in no swarm, or is locked.
    @NodeLoop init?(_ driver: NodeDriver, at now: Instant, _ time: Timestamp) {
        guard let machine = driver.machine else { return nil }
        (nodeID, tasks) = (machine.nodeID, machine.agent.counts)
        assigned = driver.assignedTasks
        manager =
            machine.isManager
            ? ManagerMetrics(
                store: machine.store, consensus: machine.consensusStatus, isLeader: machine.isLeader,
                canWrite: driver.diskError == nil, now: now, time: time) : nil
        gossip = machine.gossip.map {
            Gossip(
                members: $0.members, statistics: $0.statistics, localHealth: $0.localHealth, queued: $0.queuedRumours)
        }
    }

    /// The stack of each service that has a task here.
    var stacks: [ObjectID: String] {
        var found: [ObjectID: String] = [:]
        for task in assigned {
            guard let id = task.serviceID else { continue }
            let labels: [String: String]? = manager?.store.services[id].map { $0.spec.labels ?? [:] }
            if found[id] == nil || !task.status.state.isTerminal {
                found[id] = (labels ?? task.serviceLabels)?[StackLabel.namespace]
            }
        }
        return found
    }

    func add(to page: inout MetricsPage) {
        manager?.add(to: &page)
        if let gossip { add(gossip, to: &page) }
        for (id, counts) in tasks.services.sorted(by: { $0.key < $1.key }) {
            let labels = LabelSet(serviceID: id, name: counts.serviceName, stack: counts.stack)
            page.counter("swarmd_task_starts_total", "Tasks that this node started.", counts.starts, labels)
            page.counter(
                "swarmd_task_restarts_total", "Starts that replaced a task that had ended or was lost.",
                counts.restarts, labels)
            page.counter("swarmd_task_failures_total", "Tasks that failed or were rejected.", counts.failures, labels)
            page.counter(
                "swarmd_task_oom_kills_total", "Tasks that ran out of memory.", counts.outOfMemoryKills, labels)
        }
    }

    private func add(_ gossip: Gossip, to page: inout MetricsPage) {
        for status in [MemberStatus.alive, .suspect, .dead, .left] {
            let count = gossip.members.count { $0.status == status }
            page.gauge("swarmd_gossip_members", "Members as this node sees them.", count, ["state": "\(status)"])
        }
        let statistics = gossip.statistics
        page.counter("swarmd_gossip_probes_total", "Probes of other members.", statistics.probes)
        page.counter("swarmd_gossip_failed_probes_total", "Probes without an answer.", statistics.failedProbes)
        page.counter(
            "swarmd_gossip_refutations_total", "Times that this node denied a report of its failure.",
            statistics.refutations)
        page.counter("swarmd_gossip_pauses_total", "Times that this daemon was stalled.", statistics.ownPauses)
        page.gauge("swarmd_gossip_health_score", "Above 0 while this node itself seems slow.", gossip.localHealth)
        page.gauge("swarmd_gossip_queued_updates", "Updates that this node has yet to spread.", gossip.queued)
    }
}
