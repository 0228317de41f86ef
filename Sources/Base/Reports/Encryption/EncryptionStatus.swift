package import SwarmCore

/// The response of `GET /swarmd/encryption` and `POST /swarmd/encryption/rotate`.
package struct EncryptionStatus: Sendable, Equatable, Codable {
    package struct Node: Sendable, Equatable, Codable {
        package var id: String
        package var hostname: String
        package var state: State
        package var implementation: WireGuardImplementation?
        package var address: IPv4Address
        /// These three describe the node's newest key.
        package var generation: UInt64?
        package var publicKey: WireGuardKey?
        package var port: UInt16?
        package var error: String?

        package init(id: String, hostname: String, state: State, address: IPv4Address) {
            (self.id, self.hostname, self.state, self.address) = (id, hostname, state, address)
        }

        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case hostname = "Hostname"
            case state = "State"
            case implementation = "Implementation"
            case address = "Address"
            case generation = "Generation"
            case publicKey = "PublicKey"
            case port = "Port"
            case error = "Error"
        }
    }

    package enum State: String, Sendable, Codable {
        case ready, rotating, failed, down
    }

    package var generation: UInt64
    package var startedAt: Timestamp
    /// The nodes that have encrypted networks.
    package var nodes: [Node]

    package init(generation: UInt64, startedAt: Timestamp, nodes: [Node]) {
        (self.generation, self.startedAt, self.nodes) = (generation, startedAt, nodes)
    }

    /// The nodes that are up and have not finished the latest rotation.
    package var unfinishedNodes: [Node] {
        nodes.filter { $0.state == .rotating || $0.state == .failed && $0.generation ?? generation < generation }
    }

    enum CodingKeys: String, CodingKey {
        case generation = "Generation"
        case startedAt = "StartedAt"
        case nodes = "Nodes"
    }
}
