import LoadBalancer
import Overlay
import SwarmCore

/// Selects the host's IPv6 UDP flows that its rules would now send elsewhere.
///
/// A ``Flow`` has IPv4 addresses, so each IPv6 address is read as the IPv4 address that stands for it.
struct IPv6FlowFilter: Sendable {
    private static let (local, other): (IPv4Address, IPv4Address) = (IPv4Address(127 << 24 | 1), IPv4Address(0))

    /// By published port: where its flows may lead.
    private let targets: [UInt16: [HostRuleset.Target]]
    private let ownAddresses: Set<IPv6Address>

    /// Nil if no UDP port has changed. `old` is nil if the former rules are unknown.
    init?(from old: IPv6HostRuleset?, to new: IPv6HostRuleset, ownAddresses: [IPv6Subnet]) {
        let ports: [PublishedPort.Key: IPv6HostRuleset.Target] = new.ports.filter { $0.key.transport == .udp }
        guard ports != (old?.ports ?? [:]).filter({ $0.key.transport == .udp }) else { return nil }
        targets = Dictionary(grouping: ports, by: \.key.port).mapValues { entries in
            entries.map { .init(address: Self.uplinkAddress($0.value.address) ?? Self.other, port: $0.value.port) }
        }
        self.ownAddresses = Set(ownAddresses.map(\.address))
    }

    /// The IPv4 address inside the address of an uplink or of the translator.
    static func uplinkAddress(_ address: IPv6Address) -> IPv4Address? {
        let inner: IPv4Address = IPv4Address(UInt32(truncatingIfNeeded: address.low))
        return [Uplink.ipv6Address(for: inner), IPv6Translator.address(for: inner)].contains(address) ? inner : nil
    }

    @Sendable func standIn(for address: IPv6Address) -> IPv4Address {
        ownAddresses.contains(address) ? Self.local : Self.uplinkAddress(address) ?? Self.other
    }

    @Sendable func isStale(_ flow: Flow) -> Bool {
        guard flow.target == Self.local else { return false }
        guard let wanted = targets[flow.targetPort] else { return flow.isRedirected && flow.answerer != Self.other }
        return !wanted.contains(.init(address: flow.answerer, port: flow.answererPort))
    }
}
