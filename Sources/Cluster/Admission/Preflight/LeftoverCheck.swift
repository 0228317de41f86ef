import SwarmCore
import SwarmModel

/// Finds the ports and routes that a stack's files want, and that a service still has which has left those files.
struct LeftoverCheck {
    private let kept: Set<String>
    /// By the port's number and protocol.
    private var holders: [String: [(name: String, isHostMode: Bool)]] = [:]
    private var routes: [(name: String, labels: RouteLabels)] = []

    init(_ stack: PlannedStack) {
        kept = Set(stack.kept.map(\.spec.name))
        for service in stack.leftovers {
            for port in (service.spec.endpointSpec?.ports ?? []) + (service.endpoint.ports ?? []) {
                guard let address = Self.address(of: port) else { continue }
                holders[address, default: []].append((service.spec.name, port.isHostMode))
            }
            if let labels = RouteLabels(service.spec.labels), labels.isEnabled == true {
                routes.append((service.spec.name, labels))
            }
        }
    }

    func findings(about specs: [ServiceSpec]) -> [ChangeFinding] {
        specs.filter { !kept.contains($0.name) }.flatMap(portRefusals) + specs.flatMap(routeWarnings)
    }

    private static func address(of port: PortConfig) -> String? {
        port.publishedPort.flatMap { $0 == 0 ? nil : "\($0)/\(port.effectiveProtocol)" }
    }

    private func portRefusals(of spec: ServiceSpec) -> [ChangeFinding] {
        var held: [String: [String]] = [:]
        for port in spec.endpointSpec?.ports ?? [] {
            guard let address = Self.address(of: port) else { continue }
            // Two ports in host mode conflict only on one node.
            for holder in holders[address] ?? [] where !holder.isHostMode || !port.isHostMode {
                held[holder.name, default: []].append(address)
            }
        }
        return held.sorted { $0.key < $1.key }.map { holder, addresses in
            let ports: [String] = addresses.withoutRepeats
            let list: String = ports.prefix(3).joined(separator: ", ") + (ports.count > 3 ? " and others" : "")
            let noun: String = ports.count == 1 ? "port" : "ports"
            return ChangeFinding(
                .refusal, .leftover, service: spec.name,
                "service \(spec.name): \(holder) is in no file, but still publishes \(noun) \(list)",
                remedy: "Deploy with --prune to remove it, or choose another port")
        }
    }

    private func routeWarnings(of spec: ServiceSpec) -> [ChangeFinding] {
        guard !routes.isEmpty, let own = RouteLabels(spec.labels), own.isEnabled == true else { return [] }
        let rules: Set<String> = Set(own.settings.filter(\.isRule).map(\.value))
        return routes.compactMap { name, other in
            let common: Set<RouteLabels.Object> = own.objects.intersection(other.objects)
            // A Traefik that reads the labels itself drops an object that two services define differently.
            let conflicts: Bool =
                (common.contains { $0.kind == .router } || !own.hosts.isDisjoint(with: other.hosts))
                && common.contains { Self.fields(of: $0, in: own) != Self.fields(of: $0, in: other) }
            guard conflicts || other.settings.contains(where: { $0.isRule && rules.contains($0.value) }) else {
                return nil
            }
            return ChangeFinding(
                .warning, .leftover, service: spec.name,
                "service \(spec.name): \(name) is in no file, but still has the same route in its Traefik labels, so "
                    + "requests can \(conflicts ? "fail" : "go to either")",
                remedy: "Deploy with --prune to remove it")
        }
    }

    private static func fields(of object: RouteLabels.Object, in labels: RouteLabels) -> Set<[String]> {
        Set(labels.settings(of: object).map { [$0.field, $0.value] })
    }
}
