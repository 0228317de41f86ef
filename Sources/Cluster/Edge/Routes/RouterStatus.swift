import Admission
package import SwarmCore

/// The routers that Traefik's API lists. Only Traefik knows all the fields and values that it accepts.
package struct RouterStatus: Sendable {
    package static let transports: [String] = ["http", "tcp"]
    package static func path(_ transport: String) -> String { "/api/\(transport)/routers" }

    /// Why each is disabled, by its transport and its name in lower case.
    private var routers: [[String]: String?] = [:]

    package init() {}

    package mutating func add(_ list: JSONValue, transport: String) {
        for router in list.elements {
            let error: String? = router["status"]?.text == "disabled" ? router["error"]?.elements.first?.text : nil
            routers[[transport, router["name"]?.text?.lowercased() ?? ""]] = .some(error)
        }
    }

    /// `names` are those that Traefik has been given in place of the labels' own.
    func problem(of labels: RouteLabels, names: [RouteLabels.Object: String]) -> String? {
        for router in labels.settings.filter(\.isRule).map(\.object) where Self.transports.contains(router.transport) {
            if router.name.hasPrefix(RouteNames.reservedPrefix) { continue }
            // Traefik copies a router for each of several entry points.
            let prefixes: [String] = labels.settings(of: router).filter { $0.field == "entrypoints" }
                .flatMap(\.listedValues).map { $0 + "-" }
            let found: [String?] = (["", "https-"] + prefixes).compactMap { prefix -> String?? in
                routers[[router.transport, "\(prefix)\(names[router] ?? router.name)@swarm".lowercased()]]
            }
            guard let state = found.first else {
                return "Traefik has dropped the router \(router.name): check the labels for an unknown field or a bad "
                    + "value, and name the router's service if there are several"
            }
            if let state { return "Traefik refuses the router \(router.name): \(state.prefix(300))" }
        }
        return nil
    }
}
