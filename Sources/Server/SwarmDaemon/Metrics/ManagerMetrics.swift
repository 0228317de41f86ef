import Diagnostics
import DockerAPI
import Monitoring
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// The metrics that only managers have: consensus, and the swarm's nodes, services and volumes.
struct ManagerMetrics: Sendable {
    let store: ObjectStore
    let consensus: ConsensusStatus
    let isLeader: Bool
    let canWrite: Bool
    let now: Instant
    let time: Timestamp

    func add(to page: inout MetricsPage) {
        addConsensus(to: &page)
        var pending = 0
        store.forEachPendingTask { if $0.desiredState <= .running { pending += 1 } }
        page.gauge("swarmd_planner_pending_tasks", "Tasks that wait for a node.", pending)
        for node in store.nodes.sorted {
            page.gauge(
                "swarmd_node_ready", "1 if the node is ready.", node.status.state == "ready" ? 1 : 0,
                labels(ofNode: node.id), ["availability": node.spec.availability, "role": node.spec.role])
            for kind in NodePressure.allCases {
                page.gauge(
                    "swarmd_node_pressure", "1 if the node is ready and short of the resource.",
                    node.status.state == "ready" && node.description[kind] != nil ? 1 : 0, labels(ofNode: node.id),
                    ["resource": kind.rawValue])
            }
        }
        var judge = ServiceJudge(store, at: time)
        for service in store.services.sorted { add(service, judge.verdict(of: service), to: &page) }
        VolumeMetrics.add(store, to: &page)
    }

    private func addConsensus(to page: inout MetricsPage) {
        page.gauge("swarmd_raft_term", "The current term.", consensus.term)
        page.gauge(
            "swarmd_raft_election_delay_seconds", "Extra time for a silent leader, because it or this manager is late.",
            consensus.electionDelay / .seconds(1))
        page.gauge("swarmd_raft_last_index", "The last entry of the log.", consensus.lastIndex)
        page.gauge("swarmd_raft_commit_index", "The last committed entry.", consensus.commitIndex)
        page.gauge("swarmd_raft_applied_index", "The last transaction in the store.", consensus.appliedIndex)
        page.gauge("swarmd_raft_log_bytes", "The size of the entries in memory.", consensus.logBytes)
        page.gauge("swarmd_raft_log_writable", "0 while the log cannot be written.", canWrite ? 1 : 0)
        page.gauge("swarmd_raft_has_leader", "1 if this manager knows a leader.", consensus.hasLeader ? 1 : 0)
        page.gauge("swarmd_raft_voters", "Managers with a vote.", consensus.voters)
        page.gauge("swarmd_raft_reachable_voters", "Voters that respond to gossip.", consensus.reachableVoters)
        page.gauge("swarmd_raft_quorum_size", "Voters that a commit needs.", consensus.voters / 2 + 1)
        for follower in consensus.followers {
            let labels = labels(ofNode: follower.nodeID)
            page.gauge(
                "swarmd_raft_follower_lag_entries", "Entries that a follower has not confirmed.", follower.lag, labels)
            page.gauge(
                "swarmd_raft_follower_last_contact_seconds", "Time since a follower last answered.",
                Double(max(0, now.nanoseconds - follower.lastHeard.nanoseconds)) / 1e9, labels)
        }
    }

    private func labels(ofNode id: ObjectID) -> LabelSet {
        ["node_id": id, "node_name": store.nodes[id]?.description.hostname ?? ""]
    }

    private func add(_ service: Service, _ verdict: ServiceVerdict, to page: inout MetricsPage) {
        let (spec, status) = (service.spec, store.status(of: service))
        let labels = LabelSet(
            serviceID: service.id, name: spec.name, stack: spec.labels?[StackLabel.namespace])
        let mode = spec.isJob ? Self.job : spec.mode.global == nil ? Self.replicated : Self.global
        page.gauge("swarmd_service_desired_replicas", "Tasks that should run.", status.desiredTasks, labels, mode)
        page.gauge("swarmd_service_running_replicas", "Tasks that run.", status.runningTasks, labels, mode)
        page.gauge(
            "swarmd_service_verdict", "1 for the service's verdict.", 1, labels,
            ["reason": verdict.reason?.rawValue ?? "", "verdict": verdict.state.rawValue])
        JobMetrics.add(service, labels, to: &page)
        guard let state = service.updateStatus?.state, !state.isEmpty else { return }
        page.gauge("swarmd_service_update_state", "1 for the state of the last update.", 1, labels, ["state": state])
    }

    private static let replicated: LabelSet = ["mode": "replicated"]
    private static let global: LabelSet = ["mode": "global"]
    private static let job: LabelSet = ["mode": "job"]
}
