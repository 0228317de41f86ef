import Ports
import SwarmCore
import Telemetry

/// The metrics of containers and of their services' traffic. It keeps each container's labels between scrapes.
struct ContainerMetrics {
    /// Longer label values are cut to this many bytes.
    static let maximumValueLength = 256
    /// A container's labels are repeated in every series. Those beyond this many bytes are left out.
    static let maximumLabelBytes = 4096

    private static let running: LabelSet = ["state": "running"]
    private static let stopped: LabelSet = ["state": "stopped"]
    private static let inbound: LabelSet = ["direction": "in"]
    private static let outbound: LabelSet = ["direction": "out"]

    /// By container. Only its name can change.
    private var cache: [String: (name: String, labels: LabelSet)] = [:]

    /// `stacks` is by service. A container's own stack label is client input, and so gives no access.
    mutating func add(
        _ sample: UsageSample, of containers: [ContainerInfo], devices: [DeviceNumber: String],
        stacks: [String: String],
        labels shownLabels: (ContainerInfo) -> [String: String], at time: Timestamp, to page: inout MetricsPage
    ) {
        let known = exchange(&cache, with: [:])
        var (positions, services): ([String: Int], [String: Int]) = ([:], [:])
        for index in containers.indices {
            positions[containers[index].id] = index
            if let service = containers[index].taskLabel(.serviceID) { services[service] = index }
        }
        var series = ContainerSeries(devices: devices, time: time)
        for usage in sample.containers {
            guard let container = positions[usage.id].map({ containers[$0] }) else { continue }
            let cached = known[usage.id].flatMap { $0.name == container.name ? $0.labels : nil }
            let owner: String? = container.taskLabel(.serviceID).flatMap { stacks[$0] }
            let labels = (cached ?? Self.labels(of: container, shownLabels(container))).owned(by: owner)
            cache[usage.id] = (container.name, labels)
            series.add(usage, startedAt: (container.startedAt ?? container.createdAt).seconds, labels, to: &page)
            page.gauge(
                "container_tasks_state", "The container's threads, under the state of the whole container.",
                usage.details?.threads ?? 0, labels, container.state == .paused ? Self.stopped : Self.running)
        }
        for traffic in sample.services {
            guard let container = services[traffic.serviceID].map({ containers[$0] }) else { continue }
            let labels = LabelSet(
                serviceID: traffic.serviceID, name: container.taskLabel(.serviceName) ?? traffic.serviceID,
                stack: container.taskLabel(.stack))
            Self.add(traffic, labels.owned(by: stacks[traffic.serviceID]), to: &page)
        }
    }

    private static func add(_ traffic: ServiceTraffic, _ labels: LabelSet, to page: inout MetricsPage) {
        let (connections, help) = (traffic.connections, "TCP connections that this node's tasks accepted or initiated.")
        page.counter("swarmd_service_connections_total", help, connections.accepted, labels, inbound)
        page.counter("swarmd_service_connections_total", help, connections.initiated, labels, outbound)
        page.gauge(
            "swarmd_service_open_connections", "Established TCP connections of this node's tasks.", connections.open,
            labels)
        page.counter(
            "swarmd_service_receive_bytes_total", "Bytes that this node's tasks received.", traffic.receivedBytes,
            labels)
        page.counter(
            "swarmd_service_transmit_bytes_total", "Bytes that this node's tasks sent.", traffic.sentBytes, labels)
    }

    /// cAdvisor's labels. The `id` is the one that a container has under Docker, which dashboards filter by.
    static func labels(of container: ContainerInfo, _ own: [String: String]) -> LabelSet {
        let name = container.name.hasPrefix("/") ? String(container.name.dropFirst()) : container.name
        var labels = [("id", "/docker/" + container.id), ("name", name), ("image", container.image)]
        var others: [(String, String)] = []
        var room = maximumLabelBytes
        // The swarm's labels come first, so that no other label takes their room or their names.
        for key in own.keys.sorted(by: { (rank($0), $0) < (rank($1), $1) }) {
            let (label, value) = ("container_label_" + key, shortened(own[key] ?? ""))
            let size = label.utf8.count + value.utf8.count
            guard !value.isEmpty, size <= room else { continue }
            room -= size
            if swarmLabels.contains(key) { labels.append((label, value)) } else { others.append((label, value)) }
        }
        return LabelSet(labels, restricted: others)
    }

    private static let swarmLabels = Set(
        ["task.id", "task.name", "node.id", "service.id", "service.name"].map { "com.docker.swarm." + $0 }
            + [TaskLabel.stack.rawValue])

    private static func rank(_ key: String) -> Int { swarmLabels.contains(key) ? 0 : 1 }

    private static func shortened(_ value: String) -> String {
        guard value.utf8.count > maximumValueLength else { return value }
        var room = maximumValueLength
        let kept = value.unicodeScalars.prefix { scalar in
            room -= UTF8.width(scalar)
            return room >= 0
        }
        return String(kept)
    }
}
