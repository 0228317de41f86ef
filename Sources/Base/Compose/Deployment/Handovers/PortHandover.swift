package import SwarmModel

/// Published ports that one service of a stack has, and that the deployment wants for another.
package struct PortHandover: Sendable, Equatable {
    package let giver: String
    package let taker: String
    /// As the giver has them, with the numbers that the swarm has chosen.
    let ports: [PortConfig]

    /// Such as `port 80/tcp`.
    package var words: String {
        let names: String = ports.prefix(3).map(\.address).joined(separator: ", ")
        return (ports.count == 1 ? "port " : "ports ") + names + (ports.count > 3 ? " and others" : "")
    }

    /// By the names of taker and giver. A giver that is in no file is listed even if it stays.
    static func all(in plan: StackPlan, over state: StackState) -> [PortHandover] {
        var holders: [String: [(name: String, port: PortConfig)]] = [:]
        for service in state.services {
            for port in lostPorts(of: service, becoming: plan.services[service.spec.name]) {
                holders[port.address, default: []].append((service.spec.name, port))
            }
        }
        return plan.services.sorted { $0.key < $1.key }.flatMap { taker, spec in
            let held: [(name: String, port: PortConfig)] = spec.numberedPorts.flatMap { holders[$0.address] ?? [] }
            return Dictionary(grouping: held.filter { $0.name != taker }, by: \.name).sorted { $0.key < $1.key }
                .map { PortHandover(giver: $0.key, taker: taker, ports: $0.value.map(\.port)) }
        }
    }

    /// The service's present spec without the ports of these handovers.
    static func spec(of service: Service, releasing handovers: [PortHandover]) -> ServiceSpec {
        let released: [PortConfig] = handovers.flatMap(\.ports)
        let addresses: Set<String> = Set(released.map(\.address))
        var spec: ServiceSpec = service.spec
        let ports: [PortConfig] = (spec.endpointSpec?.ports ?? []).filter { port in
            port.isDynamic ? !released.contains(where: port.hasTarget) : !addresses.contains(port.address)
        }
        spec.endpointSpec?.ports = ports.isEmpty ? nil : ports
        let items: [PortAddress] = spec.options.portAddresses.filter { ports.contains(where: $0.applies) }
        if items != spec.options.portAddresses {
            spec.labels?[PortAddress.label] = items.isEmpty ? nil : items.map(\.description).joined(separator: ",")
        }
        return spec
    }

    /// Whether the swarm still counts one of the ports for a service whose spec has given it up.
    package func isStillHeld(by service: Service) -> Bool {
        let addresses: Set<String> = Set(ports.map(\.address))
        return Self.lostPorts(of: service, becoming: service.spec).contains { addresses.contains($0.address) }
    }

    private static func lostPorts(of service: Service, becoming spec: ServiceSpec?) -> [PortConfig] {
        func identity(_ port: PortConfig) -> String { "\(port.address) \(port.isHostMode)" }
        var seen: Set<String> = Set((spec?.numberedPorts ?? []).map(identity))
        let asked: [PortConfig] = service.spec.numberedPorts.filter { seen.insert(identity($0)).inserted }
        let dynamic: [PortConfig] = (spec?.endpointSpec?.ports ?? []).filter(\.isDynamic)
        return asked
            + (service.endpoint.ports ?? []).filter { port in
                let number: UInt32 = port.publishedPort ?? 0
                let isKept: Bool = PortConfig.dynamicRange.contains(number) && dynamic.contains(where: port.hasTarget)
                return number != 0 && !isKept && seen.insert(identity(port)).inserted
            }
    }
}

extension ServiceSpec {
    fileprivate var numberedPorts: [PortConfig] { (endpointSpec?.ports ?? []).filter { $0.publishedPort ?? 0 != 0 } }
}

extension PortConfig {
    fileprivate var address: String { "\(publishedPort ?? 0)/\(effectiveProtocol)" }

    fileprivate func hasTarget(of other: PortConfig) -> Bool {
        targetPort == other.targetPort && effectiveProtocol == other.effectiveProtocol
    }
}
