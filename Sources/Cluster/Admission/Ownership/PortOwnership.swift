import Store
import SwarmModel

/// Applies the ``OwnershipRule`` to published ports.
///
/// The mode makes no difference: a port in host mode keeps its holder's tasks off a node, and gets their clients there.
enum PortOwnership {
    private struct Port: Hashable {
        let number: UInt32
        let transport: String
    }

    static func violations(of spec: ServiceSpec, _ rule: OwnershipRule, in store: ObjectStore) -> [Violation] {
        let wanted = ports(spec.endpointSpec?.ports)
        guard !wanted.isEmpty else { return [] }
        var holders: [Port: [String?]] = [:]
        for service in store.services(nearPorts: wanted.map(\.number)) {
            for port in ports(service.spec.endpointSpec?.ports) + ports(service.endpoint.ports) {
                holders[port, default: []].append(stackName(in: service.spec.labels))
            }
        }
        let collectorPort: UInt32? = LogDriverCheck.collectorPort(of: store.cluster?.spec)
        return wanted.compactMap { port in
            var holder: OwnershipRule.Holder = rule.holder(among: holders[port] ?? [])
            if holder == .nobody, port.number == collectorPort { holder = .other }
            var violation = rule.violation(.port, String(port.number), heldBy: holder)
            violation?.remedy = "it is taken or reserved, so publish another port"
            return violation
        }
    }

    private static func ports(_ configs: [PortConfig]?) -> [Port] {
        (configs ?? []).map { Port(number: $0.publishedPort ?? 0, transport: $0.effectiveProtocol) }
            .filter { $0.number != 0 }
    }
}
