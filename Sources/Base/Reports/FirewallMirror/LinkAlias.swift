package import SwarmCore

/// A place where the host's firewall sees the addresses of swarmd's links as ``subnet``, because it blocks all
/// link-local addresses there.
///
/// Only that firewall's chains see the alias. Routes, NAT and servers keep the real addresses, so no connection ends
/// when an alias comes or goes, and the firewall's other rules stay in force.
package struct LinkAlias: Sendable, Hashable {
    package enum Address: Sendable { case source, destination }

    package static let realSubnet = NetworkChecks.linkSubnet
    /// 198.19.128.0/18 is reserved for benchmarks, so it lacks the rights that firewalls give to private networks.
    package static let subnet = IPv4Subnet(IPv4Address(0xC613_8000), prefixLength: 18)

    package let hook: Firewall.Hook
    /// The firewall's chains have this priority.
    package let priority: Int
    package let address: Address

    package init(hook: Firewall.Hook, priority: Int, address: Address) {
        (self.hook, self.priority, self.address) = (hook, priority, address)
    }

    /// Whether the packets arrive on one of swarmd's links. Otherwise they leave on one.
    package var isArriving: Bool {
        switch hook {
        case .prerouting, .input: true
        case .forward: address == .source
        case .output, .postrouting: false
        }
    }

    /// Connection tracking and NAT must see the real addresses.
    var isPossible: Bool { [-200, -100, 100].allSatisfy { abs(priority - $0) > 1 } }
}
