import Admission
package import Store
import SwarmCore
package import SwarmModel

/// The routes that Traefik refuses, as the leader has last heard. They are stored so that every verdict knows them.
package struct RouteRefusals: ResourcePayload, Equatable {
    package static let kind: String = "edge-refusals"
    package static let name: String = "routes"
    private static let maximumCount: Int = 200

    private struct Entry: Sendable, Equatable, Codable {
        let service: String
        /// Of the labels that were refused.
        let digest: UInt32
        let text: String
    }

    private var entries: [Entry] = []

    /// `problems` are by the services' IDs.
    package init(_ problems: [ObjectID: String], in store: ObjectStore) {
        entries = problems.sorted { $0.key < $1.key }.prefix(Self.maximumCount).compactMap { id, text in
            store.services[id].map {
                Entry(service: $0.spec.name, digest: Self.digest($0.spec), text: String(text.prefix(400)))
            }
        }
    }

    package init(storedIn store: ObjectStore) {
        entries = (try? store.resource(ofKind: Self.kind, named: Self.name)?.spec.payload(as: Self.self))?.entries ?? []
    }

    package func validate() {}

    /// Nil once the service has other labels.
    func text(for spec: ServiceSpec) -> String? {
        entries.first { $0.service == spec.name && $0.digest == Self.digest(spec) }?.text
    }

    private static func digest(_ spec: ServiceSpec) -> UInt32 {
        let lines: [String] = (spec.labels ?? [:]).filter { RouteLabels.isTraefik($0.key) }.map { "\($0)=\($1)\n" }
        return lines.sorted().joined().utf8.reduce(0) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
    }
}
