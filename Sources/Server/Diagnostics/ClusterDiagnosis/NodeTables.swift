package import Dispatching
package import LoadBalancer
package import Overlay
package import Store
package import SwarmCore
package import SwarmModel

/// Turns what a node holds into tables.
extension ObservedTable {
    /// Managers of different releases may encode equal objects differently, so `comparesContent` is optional.
    package init(_ store: ObjectStore, comparesContent: Bool) {
        self.init()
        for object in StoreImage(store).objects {
            rows[Self.key(object.kind, object.id)] = [object.summary(withContent: comparesContent)]
        }
    }

    package init(_ assignment: Assignment) {
        self.init()
        func add(_ kind: ObjectKind, _ object: some SwarmObject) {
            rows[Self.key(kind, object.id)] = [Self.value(object.version)]
        }
        for task in assignment.tasks { add(.task, task) }
        for network in assignment.networks { add(.network, network) }
        for secret in assignment.secrets { add(.secret, secret) }
        for config in assignment.configs { add(.config, config) }
    }

    package init(endpointsIn assignment: Assignment, on network: ObjectID) {
        self.init()
        for service in assignment.services(on: network) {
            let serving = service.endpoints.filter(\.isServing)
            rows[Self.key(.service, service.id)] = serving.compactMap { $0.addresses[network]?.description }
        }
    }

    package init(_ table: ForwardingTable) {
        self.init()
        for (mac, node) in table.tunnels { rows[Self.key(mac), default: []].append(ForwardingEntry.tunnel(to: node)) }
        for mac in table.bridged { rows[Self.key(mac), default: []].append(ForwardingEntry.bridge) }
        for (address, mac) in table.neighbours {
            let isRight = mac == MACAddress(derivedFrom: address)
            rows[address.description, default: []].append(ForwardingEntry.neighbour + (isRight ? "" : " (\(mac))"))
        }
    }

    /// The backends by virtual IP.
    package init(virtualIPs: [IPv4Address: Set<IPv4Address>]) {
        self.init()
        for (address, backends) in virtualIPs { rows[address.description] = backends.map(\.description) }
    }

    /// The backends by port on the ingress network, which also carries the host-mode ports of this node's tasks.
    package init(ports: [PublishedPort.Key: Set<IPv4Address>], _ assignment: Assignment) {
        self.init()
        for (key, backends) in ports { rows[key.onAllAddresses.description] = backends.map(\.description) }
        for task in assignment.tasks where !task.status.state.isTerminal {
            for port in task.hostModePorts + (task.status.portStatus.ports ?? []) where port.isHostMode {
                unknownKeys.insert(Self.key(port))
            }
        }
    }

    static func key(_ kind: ObjectKind, _ id: ObjectID) -> String { "\(kind.rawValue) \(id)" }
    static func key(_ port: PortConfig) -> String { "\(port.publishedPort ?? 0)/\(port.effectiveProtocol)" }
    static func key(node address: IPv4Address) -> String { "node \(address)" }
    static func value(_ version: ObjectVersion) -> String { "version \(version.index)" }

    private static func key(_ mac: MACAddress) -> String {
        let address = IPv4Address(UInt32(truncatingIfNeeded: mac.value))
        if mac == MACAddress(derivedFrom: address) { return address.description }
        return mac == MACAddress(doorOf: address) ? key(node: address) : mac.description
    }
}

/// The values of a forwarding table, as findings name them.
enum ForwardingEntry {
    static let bridge = "bridge entry"
    static let neighbour = "neighbour entry"

    static func tunnel(to node: IPv4Address) -> String { "VXLAN forwarding entry to \(node)" }
}

extension Assignment {
    /// The DNS names to check on a network: each service's own, and that of its tasks.
    package func serviceNames(on network: ObjectID) -> [String] {
        services(on: network).flatMap { [$0.name, "tasks." + $0.name] }
    }

    /// Leaves out standalone containers, which are listed as services with their attachment's identifier.
    fileprivate func services(on network: ObjectID) -> [ServiceEndpoints] {
        let isIngress = networks.contains { $0.id == network && $0.spec.ingress == true }
        return services.filter { service in
            service.endpoints.first?.taskID != service.id
                && (isIngress ? !service.ports.isEmpty : service.networks.contains(network))
        }
    }
}

extension StoreObject {
    func summary(withContent: Bool) -> String {
        guard withContent, let bytes = try? Packed.encode(value) else { return ObservedTable.value(version) }
        return ObservedTable.value(version) + " with digest " + String(Packed.digest(of: bytes[...]), radix: 16)
    }

    /// Such as "task web.1".
    var subject: String {
        switch self {
        case .cluster: "the swarm's settings"
        case .node(let node): "node \(node.description.hostname ?? id)"
        case .task(let task): "task \(task.containerName)"
        case .service, .network, .secret, .config, .resource: "\(kind.rawValue) \(uniqueName ?? id)"
        }
    }
}
