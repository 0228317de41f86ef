import Reports
package import SwarmCore

/// Decides when a swarm whose public links carry clear text takes its next step to encryption.
package struct EncryptionSwitch: Sendable {
    private let addresses: [String: IPv4Address]
    private let publicNodes: [String]

    /// `addresses` has the data-path address of every node, also of those that are down.
    package init(addresses: [String: IPv4Address]) {
        (self.addresses, publicNodes) = (addresses, addresses.filter { DataPath.isPublic($0.value) }.map(\.key))
    }

    /// Then every node has one.
    package var hasPublicLink: Bool { !publicNodes.isEmpty && Set(addresses.values).count > 1 }

    /// The step after `current`, or nil while it would cost a node its traffic. `reports` are of the nodes that are up.
    package func step(after current: LinkEncryption, reports: [String: KeyReport]) -> LinkEncryption? {
        guard current != .required else { return nil }
        guard hasPublicLink else { return .required }
        if current == .preferred {
            // A node that reports no step has none to take.
            return addresses.keys.allSatisfy { reports[$0].map { $0.publicLinks != .offered } ?? false }
                ? .required : nil
        }
        let areConnected: Bool = publicNodes.allSatisfy { node in
            addresses.allSatisfy { other, address in
                address == addresses[node] || isReady(reports[node], for: other) && isReady(reports[other], for: node)
            }
        }
        return areConnected ? .preferred : nil
    }

    /// A node is ahead while the leader is halfway through the networks.
    private func isReady(_ report: KeyReport?, for peer: String) -> Bool {
        report?.publicLinks == .preferred || report?.connectedPeers?.contains(peer) == true
    }
}
