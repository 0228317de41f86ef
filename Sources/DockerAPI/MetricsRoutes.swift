package import EngineHTTP
import NIOCore
import NIOHTTP1
import Ports
import Store
import SwarmModel
package import SwarmNode
package import Telemetry

/// What `--metrics-addr` serves: counts for Prometheus, under the names that Docker's daemon gives them.
package enum MetricsRoutes {
    package static func router(_ node: any ControlPlane, metrics: PrometheusRegistry = .shared) -> Router {
        var router = Router(versions: EngineRoutes.minimumVersion...EngineRoutes.maximumVersion)
        router.on(.GET, "/metrics", access: .open) { _ in
            Response(
                .ok, headers: ["Content-Type": "text/plain; version=0.0.4; charset=utf-8"],
                body: .bytes(ByteBuffer(string: await text(node) + metrics.render())))
        }
        return router
    }

    private static func text(_ node: any ControlPlane) async -> String {
        let (facts, state, store) = (node.facts, await node.localState(), await node.snapshot())
        let containers = (try? await node.runtime.containers()) ?? []
        func count(_ state: ContainerState) -> Int { containers.count { $0.state == state } }
        var page = MetricsPage()
        page.gauge(
            "engine_daemon_engine_info", "The information related to the engine and the OS it is running on",
            [
                (
                    "architecture=\"\(facts.architecture)\",kernel=\"\(facts.kernelVersion)\",os_type=\"linux\","
                        + "version=\"\(facts.version)\"", 1
                )
            ])
        page.gauge("engine_daemon_engine_cpus_cpus", "The number of cpus of the engine", [("", Int(facts.cpuCount))])
        page.gauge("engine_daemon_engine_memory_bytes", "The number of bytes of memory", [("", Int(facts.memoryBytes))])
        page.gauge(
            "engine_daemon_container_states_containers", "The count of containers in various states",
            [
                ("state=\"paused\"", count(.paused)), ("state=\"running\"", count(.running)),
                ("state=\"stopped\"", containers.count - count(.running) - count(.paused)),
            ])
        page.gauge("swarm_node_manager", "Whether this node is a manager or not", [("", state.isManager ? 1 : 0)])
        guard state.isManager else { return page.text }

        let isLeader = store.nodes[state.nodeID]?.managerStatus?.leader == true
        page.gauge("swarm_manager_leader", "Indicates if this manager node is a leader", [("", isLeader ? 1 : 0)])
        let nodes = Dictionary(grouping: store.nodes.sorted, by: \.status.state).mapValues(\.count)
        page.gauge(
            "swarm_manager_nodes", "The number of nodes",
            ["disconnected", "down", "ready", "unknown"].map { ("state=\"\($0)\"", nodes[$0] ?? 0) })
        var tasks: [TaskState: Int] = [:]
        for id in store.tasks.ids { store.tasks.visit(id) { tasks[$0.status.state, default: 0] += 1 } }
        page.gauge(
            "swarm_manager_tasks_total", "The number of tasks in the cluster object store",
            TaskState.allCases.map { ("state=\"\($0.name)\"", tasks[$0] ?? 0) })
        for (kind, number) in [
            ("configs", store.configs.count), ("networks", store.networks.count), ("secrets", store.secrets.count),
            ("services", store.services.count),
        ] {
            page.gauge(
                "swarm_manager_\(kind)_total", "The number of \(kind) in the cluster object store", [("", number)])
        }
        return page.text
    }
}

/// Prometheus' text format, version 0.0.4.
private struct MetricsPage {
    private(set) var text = ""

    /// - Parameter samples: labels as they are written between braces, none for an only sample, and the value.
    mutating func gauge(_ name: String, _ help: String, _ samples: [(labels: String, value: Int)]) {
        text += "# HELP \(name) \(help)\n# TYPE \(name) gauge\n"
        for sample in samples {
            text += sample.labels.isEmpty ? "\(name) \(sample.value)\n" : "\(name){\(sample.labels)} \(sample.value)\n"
        }
    }
}
