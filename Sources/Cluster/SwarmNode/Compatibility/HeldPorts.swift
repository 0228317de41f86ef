import SwarmCore
import SwarmModel

/// The published ports that upgraded nodes leave open, although their firewalls restrict them.
enum HeldPorts {
    /// Standalone containers belong to no stack, so a caller with a stack limit does not see theirs.
    static func changes(of services: [Service], on nodes: [Node], withContainers: Bool) -> [PendingChange] {
        let ports = ClosedPorts(nodes, held: true)
        let published = services.flatMap { service in
            ports.items(of: service).map {
                change("service \(service.spec.name)", "on \($0.place), ", $0.restriction, $0.port)
            }
        }
        return published + (withContainers ? nodes.flatMap(containerChanges) : [])
    }

    private static func containerChanges(on node: Node) -> [PendingChange] {
        guard let summary = node.description.firewall else { return [] }
        let subject = "node \(node.description.hostname ?? node.id)"
        return summary.containerPorts.flatMap { port in
            summary.restrictions.filter { $0.covers(port) }.map { change(subject, "for a container, ", $0, port) }
        }
    }

    private static func change(
        _ subject: String, _ place: String, _ restriction: FirewallSummary.Restriction, _ port: RulePorts
    ) -> PendingChange {
        PendingChange(
            subject: subject, text: "\(subject) follows the firewall: \(place)\(restriction.effect(on: port))",
            remedy: "if clients need that port, \(restriction.remedy(for: port)) there")
    }
}
