package import SwarmCore

package enum TransportProtocol: String, Sendable, Hashable {
    case tcp, udp, sctp

    /// The IP protocol number.
    package var number: UInt8 {
        switch self {
        case .tcp: 6
        case .udp: 17
        case .sctp: 132
        }
    }
}

/// A port of this node that leads to tasks.
package struct PublishedPort: Sendable, Equatable {
    package enum Mode: Sendable { case ingress, host }
    /// The service of the port that `doctor` publishes for a moment. No real service has such an ID.
    package static let trialService = "doctor"
    package var transport: TransportProtocol
    package var publishedPort: UInt16
    package var targetPort: UInt16
    /// The backends, canaries included, whose version listens on another port than `targetPort`.
    package var otherTargets: [IPv4Address: UInt16] = [:]
    package var mode: Mode
    package struct Key: Sendable, Hashable, Comparable, CustomStringConvertible {
        package var transport: TransportProtocol
        package var port: UInt16
        /// The one address of this node at which the port is open; nil is all of them.
        package var address: IPv4Address?
        /// Instead of `address`, for a port that is open for IPv6 only: its one address, or `::` for all of them.
        package var ipv6Address: IPv6Address?

        package init(transport: TransportProtocol, port: UInt16, address: IPv4Address? = nil) {
            (self.transport, self.port, self.address) = (transport, port, address)
        }

        package var onAllAddresses: Key { Key(transport: transport, port: port) }
        /// Whether the port is open on only some of the node's addresses.
        package var isBound: Bool { address != nil || ipv6Address != nil }
        /// Nil unless the port is open on one IPv6 address only.
        package var boundIPv6Address: IPv6Address? { ipv6Address.flatMap { $0.high | $0.low == 0 ? nil : $0 } }

        /// The whole key as one number: a node may have tens of thousands to hash and sort.
        private var packed: UInt64 {
            let host: UInt64 = address.map { 1 << 32 | UInt64($0.value) } ?? (ipv6Address == nil ? 0 : 2 << 32)
            return UInt64(port) << 48 | UInt64(transport.number) << 40 | host
        }

        package static func == (left: Key, right: Key) -> Bool {
            left.packed == right.packed && left.ipv6Address == right.ipv6Address
        }
        package static func < (left: Key, right: Key) -> Bool {
            guard left.packed == right.packed, let first = left.ipv6Address, let second = right.ipv6Address else {
                return left.packed < right.packed
            }
            return first < second
        }
        package func hash(into hasher: inout Hasher) { hasher.combine(packed) }

        /// `8080/tcp`, `127.0.0.1:8080/tcp` or `[::1]:8080/tcp`.
        package var description: String {
            (address.map { "\($0):" } ?? ipv6Address.map { "[\($0)]:" } ?? "") + "\(port)/\(transport.rawValue)"
        }
    }

    package var key: Key {
        var key = Key(transport: transport, port: publishedPort, address: hostAddress)
        key.ipv6Address = hostAddress6
        return key
    }
    /// Addresses on the ingress network, or on the task's default network in host mode.
    package var backends: [IPv4Address]
    /// The one address of this node at which the port is open; nil is all of them.
    package var hostAddress: IPv4Address?
    package var policy = BalancingPolicy()
    /// Whether the backends also have their network's IPv6 addresses.
    package var isDualStack = false
    /// As ``Key/ipv6Address``.
    package var hostAddress6: IPv6Address?
    /// Published on `0.0.0.0`: IPv6 clients are refused.
    package var isIPv4Only = false

    package init(
        transport: TransportProtocol, publishedPort: UInt16, targetPort: UInt16, mode: Mode,
        backends: [IPv4Address]
    ) {
        (self.transport, self.publishedPort, self.targetPort) = (transport, publishedPort, targetPort)
        (self.mode, self.backends) = (mode, backends)
    }
}
