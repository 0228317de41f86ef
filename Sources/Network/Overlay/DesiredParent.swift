package import SwarmCore

/// A link of the host that a network's containers share, each with a link of its own on it (macvlan): they are on that
/// link's LAN, and the node has no part in what they send.
package struct DesiredParent: Sendable, Hashable {
    package static let driver = "macvlan"

    /// Whom a container sees on the same parent; the kernel's numbers (`enum macvlan_mode`).
    ///
    /// Its `passthru` is left out: there a container gets the parent's own hardware address, and the host loses it.
    package enum Mode: UInt32, Sendable {
        /// Nobody: `private`.
        case alone = 1
        /// Those whom the switch outside sends its frames back to.
        case vepa = 2
        case bridge = 4
    }

    package var link: String
    package var mode: Mode

    package init(link: String, mode: Mode = .bridge) { (self.link, self.mode) = (link, mode) }

    /// From a network's driver and its options, as a user gave them.
    ///
    /// - Returns: nil for networks without a parent, also of this driver: they end on their node.
    package init?(driver: String?, options: [String: String]) {
        guard driver == Self.driver, let link = options["parent"], !link.isEmpty else { return nil }
        switch options["macvlan_mode"] {
        case "private": self.init(link: link, mode: .alone)
        case "vepa": self.init(link: link, mode: .vepa)
        default: self.init(link: link)
        }
    }
}

/// A link that is one VLAN of another link (IEEE 802.1Q), as its name says: `eth0.50`.
package struct VLANLink: Sendable, Hashable {
    package var carrier: String
    package var number: UInt16

    /// From the name of a parent that is not there.
    ///
    /// - Throws: why it is no VLAN's, in Docker's words.
    package init(_ name: String) throws(SwarmError) {
        let parts = name.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count > 1 else {
            throw SwarmError(.invalidArgument, "this node has no link \(name) to be the network's parent")
        }
        guard parts.count == 2 else {
            throw SwarmError(
                .invalidArgument,
                "required interface name format is: name.vlan_id, ex. eth0.10 for vlan 10, instead received \(name)")
        }
        guard let number = Int(parts[1]) else {
            throw SwarmError(
                .invalidArgument, "unable to parse a valid vlan id from: \(parts[1]) (ex. eth0.10 for vlan 10)")
        }
        guard (1...4094).contains(number) else {
            throw SwarmError(.invalidArgument, "vlan id must be between 1-4094, received: \(number)")
        }
        (self.carrier, self.number) = (String(parts[0]), UInt16(number))
    }
}
