package import SwarmCore

/// A node's answer to a manager that draws the map. Its member and case names are part of the peer protocol.
package struct NodeTraffic: Codable, Sendable {
    package enum End: Codable, Sendable, Hashable {
        case outside
        /// A container on the node that answers.
        case container(id: String)
        /// A virtual IP, or a task on another node.
        case address(IPv4Address, network: String)
    }

    package struct Connections: Codable, Sendable, Equatable {
        var from: End
        var to: End
        var ports: [String] = []
        var open: UInt32 = 0
        /// The open ones, and the closed ones that conntrack still has.
        var recent: UInt32 = 0
    }

    /// Packets that an allow list has refused. The ends are named as in its rules.
    package struct Refused: Codable, Sendable {
        var source: String
        var destination: String
        var ports: [String]
        var packets: UInt64
        var lastSeen: Timestamp

        package init(source: String, destination: String, ports: [String], packets: UInt64, lastSeen: Timestamp) {
            (self.source, self.destination, self.ports) = (source, destination, ports)
            (self.packets, self.lastSeen) = (packets, lastSeen)
        }
    }

    static let maximumRows = 4000

    var connections: [Connections]
    var refused: [Refused]

    package init(connections: [Connections], refused: [Refused]) {
        (self.connections, self.refused) = (Array(connections.prefix(Self.maximumRows)), refused)
    }
}

extension [String] {
    /// Adds ports such as `80/tcp` to a list of at most eight.
    mutating func addPorts(_ ports: [String]) {
        for port in ports where count < 8 && !contains(port) { append(port) }
    }
}
