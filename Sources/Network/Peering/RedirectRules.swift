package import SwarmCore

/// The nftables table that hands connections for peers to the daemon, in one network's namespace.
package struct RedirectRules: Sendable, Equatable {
    package static let tableName: String = "ip swarm_peering"
    package static let removal: String = "table \(tableName)\ndelete table \(tableName)\n"

    /// Of the daemon's socket in that namespace.
    package var port: UInt16
    /// The virtual IPs of the services that fail over.
    package var failover: Set<IPv4Address>

    package init(port: UInt16, failover: Set<IPv4Address>) { (self.port, self.failover) = (port, failover) }

    /// The NAT chain runs after the load balancer's, and the kernel skips it once that has chosen a task. A service
    /// therefore fails over, and back, in the very transaction that changes its tasks.
    package var replacement: String {
        let destinations: [String] = ["\(ImportAddress.range)"] + failover.sorted().map(\.description)
        return Self.removal + """
            table \(Self.tableName) {
              chain pre {
                type nat hook prerouting priority dstnat + 1; policy accept;
                iifname "br0" meta l4proto tcp ip daddr { \(destinations.joined(separator: ", ")) } redirect to :\(port)
              }
              chain forward {
                type filter hook forward priority filter; policy accept;
                ip daddr \(ImportAddress.range) reject
              }
            }

            """
    }
}
