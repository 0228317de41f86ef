import HostSystem
package import Ports
package import SwarmCore
package import Telemetry

/// Reads what this node and its containers use, straight from /proc and /sys, on a thread of its own.
package actor UsageSampler {
    private nonisolated let thread = BlockingThread()
    package nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    private let root: String
    private let startedAt: Timestamp
    private let containers: @Sendable () async -> [ContainerInfo]
    /// By container.
    private var groups: [String: ControlGroupFiles] = [:]
    private var ledger = TrafficLedger()
    private var containerMetrics = ContainerMetrics()

    /// `containers` lists all of the node's containers. `root` holds /proc and /sys, and is empty except in tests.
    package init(
        root: String = "", startedAt: Timestamp, containers: @escaping @Sendable () async -> [ContainerInfo]
    ) {
        (self.root, self.startedAt, self.containers) = (root, startedAt, containers)
    }

    package func sample() async -> UsageSample {
        var sample = sample(await containers(), withDetails: false)
        sample.host = HostReading(root: root).usage
        return sample
    }

    package func host() -> HostUsage { HostReading(root: root).usage }

    /// Returns `page` with the metrics of the host, the containers and their services' traffic.
    ///
    /// `directories` are those whose file systems are reported. `labels` gives the labels that a container shows.
    package func addingMetrics(
        to page: consuming MetricsPage, of containers: [ContainerInfo], at time: Timestamp, directories: [String],
        stacks: [String: String] = [:],
        labels: @Sendable (ContainerInfo) -> [String: String]
    ) -> MetricsPage {
        let sample = sample(containers, withDetails: true)
        let host = HostMetrics(root: root, directories: directories)
        host.add(to: &page, at: time)
        containerMetrics.add(
            sample, of: containers, devices: host.devices, stacks: stacks, labels: labels, at: time, to: &page)
        return page
    }

    private func sample(_ containers: [ContainerInfo], withDetails: Bool) -> UsageSample {
        var sample = UsageSample()
        var (services, adopted): (Set<String>, Set<String>) = ([], [])
        let known = exchange(&groups, with: [:])
        for container in containers {
            var usage = ContainerUsage(id: container.id)
            (usage.taskID, usage.serviceID) = (container.taskLabel(.taskID), container.taskLabel(.serviceID))
            if let service = usage.serviceID { services.insert(service) }
            guard let pid = container.pid else { continue }
            let process = "\(root)/proc/\(pid)"
            guard var group = known[container.id] ?? findGroup(of: container.id, process),
                group.fill(&usage, withDetails: withDetails)
            else { continue }
            groups[container.id] = group
            if container.request?.network != .host {
                usage.interfaces = InterfaceUsage.read(process: process)
                usage.receivedBytes = usage.interfaces.reduce(0) { $0 &+ $1.received.bytes }
                usage.sentBytes = usage.interfaces.reduce(0) { $0 &+ $1.sent.bytes }
                usage.connections = TCPConnections(process: process)
            }
            if container.createdAt < startedAt { adopted.insert(container.id) }
            sample.containers.append(usage)
        }
        sample.services = ledger.record(sample.containers, services: services, adopted: adopted)
        return sample
    }

    private func findGroup(of containerID: String, _ process: String) -> ControlGroupFiles? {
        KernelText(path: process + "/cgroup").flatMap {
            ControlGroupFiles(membership: $0, containerID: containerID, root: root)
        }
    }
}

enum TaskLabel: String {
    case taskID = "com.docker.swarm.task.id"
    case serviceID = "com.docker.swarm.service.id"
    case serviceName = "com.docker.swarm.service.name"
    case stack = "com.docker.stack.namespace"
}

extension ContainerInfo {
    /// Nil for a standalone container, which may have any labels.
    func taskLabel(_ label: TaskLabel) -> String? { request?.standalone == nil ? labels[label.rawValue] : nil }
}
