import Compose
import Dispatching
import FoundationEssentials
import LoadBalancer
import NameService
import Overlay
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

@testable import Simulation

/// What a swarm holds and does, as lines without IDs, addresses or the choice of nodes.
///
/// It does not use the plan's comparison of specs, so it sees the differences that the plan overlooks.
struct SwarmFacts {
    /// Counters and numbers that depend on the order of events, and data that names nodes.
    private static let ignoredFields: Set<String> = [
        // It has no effect once the renamed service is gone.
        OldServiceWait.label,
        // Every deployment warns that it has no effect.
        "AuxiliaryAddresses",
        "ForceUpdate", "vni", "remotes", "mac", "subnet", "gateway", "ipv6", "containerName", "containerID",
        "serviceID", "taskName",
    ]

    private(set) var specifications: Set<String> = []
    /// Containers, mounts, DNS records and rules.
    private(set) var effects: Set<String> = []
    /// By the volume's name.
    private(set) var volumes: [String: Set<String>] = [:]
    /// The stable name of each ID, address and version of a secret or config.
    private var names: [String: String] = [:]

    init(_ swarm: SimulatedSwarm) throws {
        let store: ObjectStore = swarm.store
        learnNames(in: store)
        for service in store.services.sorted {
            specifications.formUnion(try lines(json: service.spec, service.spec.name))
        }
        for network in store.networks.sorted {
            specifications.formUnion(try lines(json: network.spec, network.spec.name))
        }
        var counts: [String: Int] = [:]
        for node in swarm.world.nodes {
            for container in node.containers.values where container.info.state == .running {
                let owner: String = container.assigned?.serviceName ?? ""
                counts[owner, default: 0] += 1
                try add(container, of: owner, on: node)
                for name in container.info.request?.spec.mounts?.compactMap(\.source) ?? [] {
                    guard let options = swarm.watch.volumes[node.index]?[name]?.volumeOptions else { continue }
                    volumes[name, default: []].formUnion(
                        try lines(json: options.driverConfig, "\(name) driver")
                            + lines(json: options.labels, "\(name) labels"))
                }
            }
            addRules(of: node)
        }
        effects.formUnion(counts.map { "\($0.key) has \($0.value) containers" })
    }

    private mutating func learnNames(in store: ObjectStore) {
        for network in store.networks.sorted { names[network.id] = network.spec.name }
        let files: [(id: ObjectID, name: String, labels: [String: String]?)] =
            store.secrets.sorted.map { ($0.id, $0.spec.name, $0.spec.labels) }
            + store.configs.sorted.map { ($0.id, $0.spec.name, $0.spec.labels) }
        for file in files {
            for key in [file.id, file.name] { names[key] = file.labels?[StackLabel.versionOf] ?? file.name }
        }
        for service in store.services.sorted {
            names[service.id] = service.spec.name
            for address in service.endpoint.virtualIPs?.compactMap(\.addr) ?? [] {
                names["\(address.address)"] = "the address of \(service.spec.name)"
            }
            for task in store.tasks(ofService: service.id) where task.status.state == .running {
                for address in task.networksAttachments?.flatMap({ $0.addresses ?? [] }) ?? [] {
                    names["\(address.address)"] = "a task of \(service.spec.name)"
                }
            }
        }
    }

    private mutating func add(_ container: SimulatedNode.Container, of owner: String, on node: SimulatedNode) throws {
        guard var request = container.info.request else { return }
        let (id, subject): (String, String) = (request.id, "a container of \(owner)")
        // It counts the moves of a volume between nodes.
        request.spec.env?.removeAll { $0.hasPrefix("SWARMD_VOLUME_GENERATION=") }
        effects.formUnion(try lines(json: request.spec, subject))
        (request.id, request.name, request.spec) = ("", "", ContainerSpec())
        // Without ports of its own, a task expects those of the tasks that happened to run at its start.
        if container.assigned?.checkedPorts.isEmpty == true { request.expectedPorts = nil }
        // Either path may place a task on another node.
        request.nodeName = request.nodeName.map { _ in "its node" }
        request.labels = request.labels.filter { !$0.key.hasPrefix("com.docker.swarm.") }
        if case .namespace = request.network { request.network = .namespace(path: "") }
        // These begin with an address, and may have the container's ID as its host name.
        request.hosts = request.hosts.filter { !$0.contains(id.prefix(12)) }.map { line in
            line.split(separator: " ").map { names[String($0)] ?? String($0) }.joined(separator: " ")
        }
        var sandbox: DesiredSandbox? = node.networking.sandboxes[id]
        sandbox?.id = ""
        effects.formUnion(lines(request, subject) + lines(sandbox as Any, subject + " sandbox"))
        effects.formUnion(lines(Self.view(of: node)?.scopes[id] as Any, subject + " resolver"))
    }

    private mutating func addRules(of node: SimulatedNode) {
        for network in node.networking.networks.values {
            var bare: DesiredNetwork = network
            bare.services = []
            effects.formUnion(lines(bare, "network \(network.name)"))
            for service in network.services {
                effects.formUnion(lines(service, "balancer of \(names[service.id] ?? service.id) on \(network.name)"))
            }
        }
        for var port in node.networking.publishedPorts {
            // The swarm chooses these.
            if port.publishedPort >= 30_000 { port.publishedPort = 0 }
            effects.formUnion(lines(port, "port \(port.key)"))
        }
        for (id, network) in node.networking.policy.networks {
            for endpoint in network.endpoints {
                let grants: [String] = network.lists.filter { $0.id == endpoint.list }.flatMap(\.grants).map(
                    \.description)
                effects.insert("policy of \(endpoint.identity) on \(names[id] ?? id): \(grants.sorted())")
            }
        }
        for zone in Self.view(of: node)?.directory.networks.values.map(\.self) ?? [] {
            for record in zone.services { effects.formUnion(lines(record, "DNS of \(record.name) on \(zone.name)")) }
        }
    }

    /// The simulator discards the DNS records that an agent applies, and the agent keeps its copy private.
    static func view(of node: SimulatedNode) -> NameSpaceView? {
        node.machine.flatMap { Mirror(reflecting: $0.agent).descendant("lastView") as? NameSpaceView }
    }

    private func lines(json value: some Encodable, _ path: String) throws -> [String] {
        lines(try JSONValue(parsing: Array(try JSONEncoder().encode([value]))).elements[0], path)
    }

    /// One line for each value inside. Empty values have none.
    private func lines(_ value: Any, _ path: String) -> [String] {
        let mirror: Mirror = Mirror(reflecting: value)
        if mirror.displayStyle == .optional { return mirror.children.flatMap { lines($0.value, path) } }
        var children: [(label: String?, value: Any)] = Array(mirror.children)
        switch value {
        case let json as JSONValue:
            if let text = json.text { return lines(text, path) }
            switch json {
            case .object(let members): children = members.map { ($0.key, $0.value) }
            case .array(let elements): children = elements.enumerated().map { ("\($0.offset)", $0.element) }
            default: return json == .null || json == false ? [] : ["\(path) = \(json.compact)"]
            }
        case is String, is IPv4Address, is [UInt8]:
            let text: String = "\(value)"
            return text.isEmpty ? [] : ["\(path) = \(names[text] ?? text)"]
        case let table as [String: String]: children = table.map { ($0.key, $0.value) }
        case let items as any Sequence:
            // Lists of addresses and records are in the order of the addresses.
            let parts: [String] = items.map { (item: Any) in lines(item, "").sorted().joined(separator: ",") }
            let isOrdered: Bool = value is [String] || value is [DesiredInterface]
            return parts.isEmpty ? [] : ["\(path) = \(isOrdered ? parts : parts.sorted())"]
        default: if children.isEmpty { return ["\(path) = \(value)"] }
        }
        return children.filter { !Self.ignoredFields.contains($0.label ?? "") }
            .flatMap { lines($0.value, "\(path).\($0.label ?? "")") }
    }
}
