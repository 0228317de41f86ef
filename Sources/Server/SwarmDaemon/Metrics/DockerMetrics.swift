import Ports
import Store
import SwarmModel
import SwarmNode
import Telemetry

/// The gauges that Docker's daemon has, under its names.
enum DockerMetrics {
    static func add(
        _ facts: NodeFacts, _ containers: [ContainerInfo], _ swarm: SwarmMetrics?, to page: inout MetricsPage
    ) {
        page.gauge(
            "engine_daemon_engine_info", "The information related to the engine and the OS it is running on", 1,
            [
                "architecture": facts.architecture, "kernel": facts.kernelVersion, "os_type": "linux",
                "version": facts.version,
            ])
        page.gauge("engine_daemon_engine_cpus_cpus", "The number of cpus of the engine", facts.cpuCount)
        page.gauge("engine_daemon_engine_memory_bytes", "The number of bytes of memory", facts.memoryBytes)
        let (paused, running) = (containers.count { $0.state == .paused }, containers.count { $0.state == .running })
        let stopped = containers.count - paused - running
        for (state, count) in [("paused", paused), ("running", running), ("stopped", stopped)] {
            page.gauge(
                "engine_daemon_container_states_containers", "The count of containers in various states", count,
                ["state": state])
        }
        page.gauge("swarm_node_manager", "Whether this node is a manager or not", swarm?.manager == nil ? 0 : 1)
        guard let swarm else { return }
        page.gauge("swarm_node_info", "Information related to the swarm", 1, ["node_id": swarm.nodeID])
        // Monitoring stacks for Swarm add this series to node-exporter's, and join on it.
        page.gauge(
            "node_meta", "The node's identifier and host name.", 1,
            [
                "container_label_com_docker_swarm_node_id": swarm.nodeID, "node_id": swarm.nodeID,
                "node_name": facts.hostname,
            ])
        guard let manager = swarm.manager else { return }
        page.gauge("swarm_manager_leader", "Indicates if this manager node is a leader", manager.isLeader ? 1 : 0)
        addObjects(of: manager.store, to: &page)
    }

    private static func addObjects(of store: ObjectStore, to page: inout MetricsPage) {
        for state in ["disconnected", "down", "ready", "unknown"] {
            let count = store.nodes.count { $0.status.state == state }
            page.gauge("swarm_manager_nodes", "The number of nodes", count, ["state": state])
        }
        var tasks: [TaskState: Int] = [:]
        // A table is not a sequence.
        // swift-format-ignore: ReplaceForEachWithForLoop
        store.tasks.forEach { tasks[$0.status.state, default: 0] += 1 }
        for state in TaskState.allCases {
            page.gauge(
                "swarm_manager_tasks_total", "The number of tasks in the cluster object store", tasks[state] ?? 0,
                ["state": state.name])
        }
        for (kind, count) in [
            ("configs", store.configs.count), ("networks", store.networks.count), ("secrets", store.secrets.count),
            ("services", store.services.count),
        ] {
            page.gauge("swarm_manager_\(kind)_total", "The number of \(kind) in the cluster object store", count)
        }
    }
}
