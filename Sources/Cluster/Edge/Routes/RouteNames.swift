import Admission

/// Gives each service's routers, middlewares and Traefik services names of their own.
///
/// Traefik drops all objects that share a name, or mixes their servers. So the oldest service keeps a name, and the
/// others get their service's ID appended. Admission cannot do this alone: it lets unlimited callers use any name.
struct RouteNames {
    /// Begins the names of the edge's own objects.
    static let reservedPrefix: String = "swarmd-"

    private struct Definition {
        let route: EdgeRoute
        let labels: RouteLabels
        let name: String
    }

    private var definitions: [RouteLabels.Object: [Definition]] = [:]
    private var hasNewNames: Bool = false

    /// Add the oldest service first.
    mutating func add(_ route: EdgeRoute, _ labels: RouteLabels) {
        for object in labels.objects {
            var name: String = object.name
            if definitions[object] != nil || name.hasPrefix(Self.reservedPrefix) {
                // Services of one stack may mean to be the servers of one Traefik service.
                let twin: Definition? = definitions[object]?.first {
                    object.kind == .service && $0.route.stack == route.stack
                        && Self.fields(of: object, in: $0.labels) == Self.fields(of: object, in: labels)
                }
                name = twin?.name ?? "\(Self.reservedPrefix)\(name)-\(route.serviceID)"
                hasNewNames = true
            }
            definitions[object, default: []].append(Definition(route: route, labels: labels, name: name))
        }
    }

    /// The names that differ from the service's labels. A name means its own object, or else that of its stack.
    func changes(for route: EdgeRoute, _ labels: RouteLabels) -> [RouteLabels.Object: String] {
        guard hasNewNames else { return [:] }
        var changes: [RouteLabels.Object: String] = [:]
        for object in labels.objects.union(labels.settings.flatMap(\.references)) {
            let all: [Definition] = definitions[object] ?? []
            let own = all.first { $0.route.serviceID == route.serviceID } ?? all.first { $0.route.stack == route.stack }
            if let own, own.name != object.name { changes[object] = own.name }
        }
        return changes
    }

    private static func fields(of object: RouteLabels.Object, in labels: RouteLabels) -> Set<[String]> {
        Set(labels.settings(of: object).map { [$0.field, $0.value] })
    }
}
