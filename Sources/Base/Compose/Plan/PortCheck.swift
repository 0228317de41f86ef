package import SwarmModel

/// Finds the ports that a plan publishes although another service keeps them.
package enum PortCheck {
    package static func warnings(_ plan: StackPlan, beside services: [Service]) -> [String] {
        func ports(_ spec: ServiceSpec?) -> [PortConfig] {
            (spec?.endpointSpec?.ports ?? []).filter { $0.publishedPort ?? 0 != 0 }
        }
        func name(_ port: PortConfig) -> String { "\(port.publishedPort ?? 0)/\(port.proto ?? "tcp")" }
        let removed: Set<String> = Set(plan.changes.filter { $0.kind == .service && $0.action == .remove }.map(\.name))
        var holders: [String: (service: String, mode: String?)] = [:]
        for spec in services.map(\.spec) where plan.services[spec.name] == nil && !removed.contains(spec.name) {
            for port in ports(spec) { holders[name(port)] = (spec.name, port.publishMode) }
        }
        return plan.touchedServices.sorted().flatMap { service in
            ports(plan.services[service]).compactMap { port -> String? in
                guard let holder = holders[name(port)], holder.mode != "host" || port.publishMode != "host" else {
                    return nil
                }
                return "service \(service): \(holder.service) publishes port \(name(port)) too, so the deployment "
                    + "can fail. Remove that service, or choose another port"
            }
        }
    }
}
