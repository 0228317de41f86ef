package import SwarmCore

extension NodeDescription {
    private static let firewallLabel = "com.swarmd.firewall"

    /// Nil if the node's firewall restricts no port.
    ///
    /// It travels in an engine label, which managers of every release store and every client can read.
    package var firewall: FirewallSummary? {
        get { engine.labels?[Self.firewallLabel].flatMap { FirewallSummary($0) } }
        set {
            var labels = engine.labels ?? [:]
            labels[Self.firewallLabel] = newValue?.description
            engine.labels = labels.isEmpty ? nil : labels
        }
    }
}

/// Finds the published ports that the nodes' firewalls restrict.
package struct ClosedPorts {
    /// One port that is restricted in the same way on some nodes.
    package struct Item {
        package let port: RulePorts
        package let restriction: FirewallSummary.Restriction
        var nodes: [String] = []

        package var place: String {
            let more = nodes.count - ClosedPorts.maximumNodes
            return nodes.prefix(ClosedPorts.maximumNodes).joined(separator: ", ")
                + (more > 0 ? " and \(more) more" : "")
        }
    }

    private static let maximumNodes = 5
    private static let maximumWarnings = 20

    private let nodes: [(node: Node, name: String, restrictions: [FirewallSummary.Restriction])]

    /// With `held`, it finds what the newest feature level would restrict, and otherwise what is closed now.
    package init(_ nodes: [Node], held: Bool = false) {
        self.nodes = nodes.compactMap { node in
            guard let summary = node.description.firewall, summary.isHeld == held else { return nil }
            let restrictions = summary.restrictions.filter { held ? $0.extent != .unsure : $0.isClosing }
            return (node, node.description.hostname ?? node.id, restrictions)
        }.sorted { $0.name < $1.name }
    }

    package var isEmpty: Bool { nodes.isEmpty }

    package func items(of service: Service) -> [Item] {
        guard !isEmpty, !service.spec.attachments.contains(where: { $0.target == "host" }) else { return [] }
        return Self.outsidePorts(of: service).flatMap { port, isHostMode in
            var items: [Item] = []
            for (node, name, restrictions) in nodes
            where !isHostMode || node.satisfies(service.spec.taskTemplate.placement) {
                for var restriction in restrictions where restriction.covers(port) {
                    restriction.ports = []
                    if let index = items.firstIndex(where: { $0.restriction == restriction }) {
                        items[index].nodes.append(name)
                    } else {
                        items.append(Item(port: port, restriction: restriction, nodes: [name]))
                    }
                }
            }
            return items
        }
    }

    package func warnings(about service: Service) -> [String] {
        let (items, subject) = (items(of: service), "service \(service.spec.name)")
        let lines = items.prefix(Self.maximumWarnings).map {
            "\(subject): on \($0.place), \($0.restriction.effect(on: $0.port)). To open it, "
                + "\($0.restriction.remedy(for: $0.port)) there"
        }
        guard items.count > lines.count else { return lines }
        return lines + ["\(subject): firewalls close more of its ports, which `swarmctl doctor` lists on each node"]
    }

    /// The ports that have a number, and an address other than loopback.
    private static func outsidePorts(of service: Service) -> [(port: RulePorts, isHostMode: Bool)] {
        let (own, common) = (service.spec.options.portAddresses, service.spec.options.publishAddress)
        return (service.spec.endpointSpec?.ports ?? []).compactMap { wanted in
            let allocated =
                wanted.publishedPort ?? 0 != 0
                ? nil
                : service.endpoint.ports?.first {
                    $0.targetPort == wanted.targetPort && $0.effectiveProtocol == wanted.effectiveProtocol
                }
            let port = allocated ?? wanted
            guard let number = UInt16(exactly: port.publishedPort ?? 0), number != 0 else { return nil }
            let listed = own.filter { $0.applies(to: port) }.map(\.subnet)
            guard !(listed.isEmpty ? common : listed).areAllLoopback else { return nil }
            return (RulePorts(number, transport: port.effectiveProtocol), port.isHostMode)
        }
    }
}

extension [IPSubnet] {
    /// Whether a port with these addresses is out of other machines' reach. An empty list means all addresses.
    package var areAllLoopback: Bool {
        !isEmpty
            && allSatisfy {
                switch $0 {
                case .v4(let subnet): subnet.address.octets.0 == 127 && subnet.prefixLength >= 8
                case .v6(let subnet): subnet == IPv6Subnet(IPv6Address(high: 0, low: 1), prefixLength: 128)
                }
            }
    }
}
