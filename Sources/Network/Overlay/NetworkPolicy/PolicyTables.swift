package import SwarmCore

/// What the rules of a network are built around. When it changes, the tables are replaced.
struct NetworkShape: Sendable, Equatable {
    var subnet: IPv4Subnet
    var ipv6: IPv6Mapping?
    /// On the ingress network: the address that local clients of published ports appear to have.
    var ingressAddress: IPv4Address?
    /// A service on the network has an allow list.
    var isProtected: Bool

    var families: [PolicyFamily] { PolicyFamily.all(subnet: subnet, ipv6: ipv6) }
}

/// A container's port on a network's bridge.
package struct BridgePort: Sendable, Equatable {
    package var link: String
    package var containerID: String
    package var interface: DesiredInterface

    package init(link: String, containerID: String, interface: DesiredInterface) {
        (self.link, self.containerID, self.interface) = (link, containerID, interface)
    }
}

/// The nftables tables that enforce network policy in one network's namespace.
package struct PolicyTables: Sendable {
    package static let names = [PortFilter.tableName, AddressFilter.tableName]
    /// Removes the tables, whether they exist or not.
    package static let removal = names.map(TableContent.removal).joined()

    let ports: PortFilter
    /// Nil on a network that has quarantined containers and no allow list.
    let addresses: AddressFilter?
    package let quarantined: [BridgePort]

    /// Returns nil if the network needs no rules. `former` are the tables that the kernel holds.
    ///
    /// `random` keeps new tables from trusting the stamps that earlier ones have left on connections.
    package init?(
        _ network: DesiredNetwork, ports all: [BridgePort], _ policy: DesiredPolicy, after former: PolicyTables?,
        random: UInt32
    ) {
        let protected = policy.networks[network.id]
        quarantined = all.filter { policy.quarantined.contains($0.containerID) }
        guard protected != nil || !quarantined.isEmpty else { return nil }
        let shape = NetworkShape(
            subnet: network.subnet, ipv6: network.ipv6, ingressAddress: network.isIngress ? network.nodeAddress : nil,
            isProtected: protected != nil)
        var open: [String: PortFilter.Port] = [:]
        for port in all where !policy.quarantined.contains(port.containerID) {
            let address = port.interface.address
            open[port.link] = PortFilter.Port(
                mac: port.interface.mac, address: address, isGuarded: protected?.endpoints[id: address]?.list != nil)
        }
        ports = PortFilter(shape: shape, ports: open)
        let base = former?.ports.shape == shape ? former?.addresses : nil
        addresses = protected.map { (base ?? AddressFilter(shape, firstStamp: random)).updated(to: $0) }
    }

    /// Replaces both tables in one transaction.
    package var replacement: String { Self.removal + contents.map(\.declaration).joined() }

    /// The transactions from the tables that these came after; nil if they must be replaced.
    package func transactions(from former: PolicyTables) -> [String]? {
        guard ports.shape == former.ports.shape else { return nil }
        var changes = TableChanges()
        if let old = former.addresses { addresses?.addChanges(from: old, to: &changes) }
        ports.addChanges(from: former.ports, to: &changes)
        return changes.transactions
    }

    /// The endpoints that were in `former`, and have gone or changed since.
    package func departed(since former: PolicyTables) -> [PolicyEndpoint] {
        guard let old = former.addresses?.network.endpoints else { return [] }
        return (addresses?.network.endpoints ?? []).changes(since: old).compactMap(\.old)
    }

    /// The commands that print the counts of refused packets, to be run one by one.
    package var refusalQueries: [String] {
        (addresses?.refusalSets ?? []).map { "list set \(AddressFilter.tableName) \($0)" }
    }

    /// The task or container that has an address of either family.
    package func endpoint(at text: String) -> PolicyEndpoint? {
        ipv4Address(of: text).flatMap { addresses?.network.endpoints[id: $0] }
    }

    package func ipv4Address(of text: String) -> IPv4Address? {
        IPv4Address(text) ?? IPv6Address(text).flatMap { ports.shape.ipv6?.ipv4Address(for: $0) }
    }

    var contents: [TableContent] { [ports.content] + (addresses.map { [$0.content] } ?? []) }
}
