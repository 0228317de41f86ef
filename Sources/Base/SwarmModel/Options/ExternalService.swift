import SwarmCore

extension ServiceSpec {
    /// Whether the service's endpoints are addresses outside the swarm. Such a service has no tasks and needs no image.
    package var isExternal: Bool { !options.externalAddresses.isEmpty }
}

/// The rules for a service with `external.addresses` that need nothing but its spec.
enum ExternalService {
    private static let label: String = ServiceOptionTable.prefix + "external.addresses"

    /// One reason for each problem, with its remedy.
    static func problems(of spec: ServiceSpec) -> [String] {
        let options: ServiceOptions = spec.options
        guard spec.isExternal else { return [] }
        var reasons: [String] = []
        if spec.isJob || spec.mode.global != nil {
            reasons.append(
                "a service with outside addresses has no tasks, so it cannot be \(spec.isJob ? "a job" : "global"). "
                    + "Use the replicated mode")
        } else if spec.replicas > 0 {
            reasons.append(
                "a service with outside addresses has no tasks, but \(spec.replicas) are requested. "
                    + "Set the replicas to 0, or remove the label")
        }
        if !options.canarySteps.isEmpty {
            reasons.append("a canary needs tasks, and a service with outside addresses has none. Remove canary.steps")
        }
        if options.hasHealthProbe {
            reasons.append(
                "health.* replaces tasks, and a service with outside addresses has none. Use ready.tcp or ready.http")
        }
        if options.readyCommand != nil {
            reasons.append(
                "ready.cmd runs in a task, and a service with outside addresses has none. Use ready.tcp or ready.http")
        }
        if spec.endpointSpec?.ports?.contains(where: \.isHostMode) == true {
            reasons.append(
                "a port in host mode needs a task, and a service with outside addresses has none. "
                    + "Publish the port in ingress mode")
        }
        var seen: Set<IPv4Address> = []
        for address in options.externalAddresses {
            if let kind = unusableKind(of: address) {
                reasons.append("\(address) is \(kind) address. Use an address at which all nodes reach the server")
            } else if !seen.insert(address).inserted {
                reasons.append("\(address) is listed twice. Remove one")
            }
        }
        return reasons.map { "\(label) cannot be used: \($0)" }
    }

    private static func unusableKind(of address: IPv4Address) -> String? {
        switch (address.octets.0, address.octets.1) {
        case (0, _): "an unspecified"
        case (127, _): "a loopback"
        case (169, 254): "a link-local"
        case (224...239, _): "a multicast"
        default: address.value == .max ? "a broadcast" : nil
        }
    }
}
