import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// What `docker ps` asks by `--filter network=…`, `publish=…` and `expose=…`.
struct ConnectionFilters: Sendable {
    /// A port that a container has; `outer` is this node's that leads to it.
    private struct Port {
        var inner: UInt16
        var outer: UInt16?
        var transport: String
    }

    private let networks: [String]?
    private let published: [ContainerPortRange]
    private let exposed: [ContainerPortRange]

    init(_ filters: [String: [String]]) throws(SwarmError) {
        networks = filters["network"]
        published = try Self.ranges("publish", filters)
        exposed = try Self.ranges("expose", filters)
    }

    private static func ranges(
        _ key: String, _ filters: [String: [String]]
    ) throws(SwarmError) -> [ContainerPortRange] {
        var ranges: [ContainerPortRange] = []
        for text in filters[key] ?? [] {
            guard let range = ContainerPortRange(text) else {
                throw SwarmError(
                    .invalidArgument, "error while looking up for \(key) \(text): invalid port, range or protocol")
            }
            ranges.append(range)
        }
        return ranges
    }

    /// - Parameter task: the one that the container runs, if this node knows it.
    func match(_ info: ContainerInfo, _ task: SwarmTask?) -> Bool {
        if let networks {
            let own = Self.networks(of: info, task)
            guard networks.contains(where: { wanted in own.contains { $0.name == wanted || $0.id.hasPrefix(wanted) } })
            else { return false }
        }
        guard !published.isEmpty || !exposed.isEmpty else { return true }
        return Self.ports(of: info, task).contains { port in
            published.contains { $0.contains(port.outer, port.transport) }
                || exposed.contains { $0.contains(port.inner, port.transport) }
        }
    }

    private static func networks(of info: ContainerInfo, _ task: SwarmTask?) -> [(name: String, id: String)] {
        var found: [(name: String, id: String)] = []
        for endpoint in info.request?.standalone?.endpoints ?? [] {
            found.append((name: endpoint.networkName, id: endpoint.networkID))
        }
        for attachment in task?.networksAttachments ?? [] {
            found.append((name: attachment.network.spec.name, id: attachment.network.id))
        }
        var predefined: String?
        if info.localAddress != nil { predefined = "bridge" }
        if case .host? = info.request?.network { predefined = "host" }
        if info.request?.standalone?.isOnNone == true { predefined = "none" }
        if let predefined { found.append((name: predefined, id: PredefinedNetwork.identifier(of: predefined))) }
        return found
    }

    /// None of a container that does not run, as `docker ps` shows none.
    private static func ports(of info: ContainerInfo, _ task: SwarmTask?) -> [Port] {
        guard info.state == .running || info.state == .paused else { return [] }
        var found: [Port] = []
        for port in info.request?.standalone?.ports ?? [] {
            found.append(Port(inner: port.containerPort, outer: port.assignedPort, transport: port.transport))
        }
        for name in info.request?.standalone?.exposedPorts ?? info.imagePorts {
            guard let range = ContainerPortRange(name) else { continue }
            found += range.numbers.map { Port(inner: $0, outer: nil, transport: range.transport) }
        }
        for port in task?.endpoint?.ports ?? [] where port.publishMode == "host" {
            guard let inner = port.targetPort.flatMap({ UInt16(exactly: $0) }) else { continue }
            let outer = port.publishedPort.flatMap { UInt16(exactly: $0) }
            found.append(Port(inner: inner, outer: outer, transport: port.effectiveProtocol))
        }
        return found
    }
}
