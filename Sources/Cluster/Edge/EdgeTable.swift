import Admission
import SwarmCore
package import SwarmModel

/// A routed service, as a manager sends it to the edge's nodes.
package struct EdgeRoute: Sendable, Codable {
    package let serviceID: ObjectID
    /// Where Traefik reaches its tasks.
    package let network: ObjectID
    /// Changes whenever anything else does.
    let key: String
    let name: String
    let stack: String?
    let createdAt: Timestamp
    let labels: [String: String]

    init(_ service: Service, _ parsed: RouteLabels, network: ObjectID, _ entryPoints: EntryPoints) {
        (serviceID, self.network, name, createdAt) = (service.id, network, service.spec.name, service.createdAt)
        key = "\(service.id)/\(service.version.index)/\(service.updatedAt.nanoseconds)/\(network)/\(entryPoints.key)"
        stack = service.spec.labels?[StackLabel.namespace]
        labels = entryPoints.adapt(service.spec.labels?.filter { RouteLabels.isTraefik($0.key) } ?? [:], parsed)
    }
}

/// The routes and certificates that the edge's nodes copy from a manager.
///
/// A node sends the keys that it has, so any manager can answer with the difference.
package struct EdgeTable: Sendable {
    package struct Summary: Sendable, Codable {
        var thumbprint: String
        var keys: [String]
    }

    package struct Difference: Sendable, Codable {
        var thumbprint: String?
        var routes: [EdgeRoute] = []
        var pairs: [KeyPair] = []
        var removed: [String] = []
        /// The node must ask for the rest before it uses its table.
        package fileprivate(set) var isPartial: Bool = false

        package var isEmpty: Bool { thumbprint == nil && routes.isEmpty && pairs.isEmpty && removed.isEmpty }
    }

    /// Of one difference, roughly.
    private static let maximumBytes: Int = 1 << 20

    package private(set) var thumbprint: String
    /// By their keys and fingerprints.
    private(set) var routes: [String: EdgeRoute]
    package private(set) var pairs: [String: KeyPair]

    package init(thumbprint: String = "", routes: [EdgeRoute] = [], pairs: [String: KeyPair] = [:]) {
        (self.thumbprint, self.pairs) = (thumbprint, pairs)
        self.routes = Dictionary(routes.lazy.map { ($0.key, $0) }) { first, _ in first }
    }

    package var summary: Summary { Summary(thumbprint: thumbprint, keys: Array(routes.keys) + pairs.keys) }

    package func difference(from other: Summary) -> Difference {
        var difference: Difference = Difference(thumbprint: other.thumbprint == thumbprint ? nil : thumbprint)
        difference.removed = other.keys.filter { routes[$0] == nil && pairs[$0] == nil }
        var bytes: Int = 0
        for key in Set(summary.keys).subtracting(other.keys).sorted() {
            guard bytes < Self.maximumBytes else {
                difference.isPartial = true
                break
            }
            if let route = routes[key] {
                difference.routes.append(route)
                bytes += SwarmLimit.size(ofLabels: route.labels)
            } else if let pair = pairs[key] {
                difference.pairs.append(pair)
                bytes += pair.chain.utf8.count + pair.key.utf8.count
            }
        }
        return difference
    }

    package mutating func apply(_ difference: Difference) {
        thumbprint = difference.thumbprint ?? thumbprint
        for key in difference.removed { (routes[key], pairs[key]) = (nil, nil) }
        for route in difference.routes { routes[route.key] = route }
        for pair in difference.pairs { pairs[pair.fingerprint] = pair }
    }
}
