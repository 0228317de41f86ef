package import Store
import SwarmCore
package import SwarmModel

/// A requested published port that another service already has.
package struct PortConflict {
    private struct Key: Hashable {
        var number: UInt32
        var transport: String

        init?(_ port: PortConfig) {
            guard let number = port.publishedPort, number != 0 else { return nil }
            (self.number, transport) = (number, port.effectiveProtocol)
        }
    }

    /// The position of the port in the request.
    private let position: Int
    private let port: PortConfig
    private let service: Service

    /// Finds the first conflict.
    package static func first(among requested: [PortConfig], in store: ObjectStore, excluding id: ObjectID?)
        -> PortConflict?
    {
        var positions: [Key: Int] = [:]
        for (position, port) in requested.enumerated() {
            if let key = Key(port) { positions[key] = position }
        }
        guard !positions.isEmpty else { return nil }
        var first: PortConflict?
        for service in store.services(nearPorts: positions.keys.map(\.number)) where service.id != id {
            for port in [service.spec.endpointSpec?.ports ?? [], service.endpoint.ports ?? []].joined() {
                // Two host-mode ports conflict only on one node, which the scheduler avoids.
                guard let position = Key(port).flatMap({ positions[$0] }),
                    !port.isHostMode || !requested[position].isHostMode
                else { continue }
                if let known = first, (known.position, known.service.id) <= (position, service.id) { continue }
                first = PortConflict(position: position, port: port, service: service)
            }
        }
        return first
    }

    /// Docker's message.
    package func message(shown: (_ kind: String, _ name: String, _ labels: [String: String]?) -> String) -> String {
        let kind = port.isHostMode ? "a host-published port" : "an ingress port"
        let holder = shown("service", "'\(service.spec.name)' (\(service.id))", service.spec.labels)
        return "port '\(port.publishedPort ?? 0)' is already in use by \(holder) as \(kind)"
    }
}
