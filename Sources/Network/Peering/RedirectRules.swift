package import SwarmCore

/// The nftables table that hands connections for peers to the daemon, in one network's namespace.
package struct RedirectRules: Sendable, Equatable {
    package static let tableName: String = "ip swarm_peering"
    package static let removal: String = "table \(tableName)\ndelete table \(tableName)\n"
    /// The TTL of a connection that the daemon hands back to the load balancer. No system starts with this one.
    package static let returnTTL: Int32 = 213

    /// Of the daemon's socket in that namespace.
    package var port: UInt16
    /// The virtual IPs of the services that fail over.
    package var failover: Set<IPv4Address>
    /// By virtual IP: the hundredths of a percent of new connections that are taken before the load balancer.
    package var shares: [IPv4Address: Int] = [:]

    package init(port: UInt16, failover: Set<IPv4Address>) { (self.port, self.failover) = (port, failover) }

    /// The NAT chain runs after the load balancer's, and the kernel skips it once that has chosen a task. A service
    /// therefore fails over, and back, in the very transaction that changes its tasks.
    package var replacement: String {
        let destinations: [String] = ["\(ImportAddress.range)"] + failover.sorted().map(\.description)
        return Self.removal + """
            table \(Self.tableName) {
              chain pre {
                type nat hook prerouting priority dstnat + 1; policy accept;
                \(exemption)
                iifname "br0" meta l4proto tcp ip daddr { \(destinations.joined(separator: ", ")) } redirect to :\(port)
              }
              chain forward {
                type filter hook forward priority filter; policy accept;
                ip daddr \(ImportAddress.range) reject
              }
            \(shareChain)}

            """
    }

    private var exemption: String { "ip ttl \(Self.returnTTL) return" }

    /// The rules outlive the daemon. The kernel's first refusal of its port then suspends the shares, and is dropped,
    /// so that the client's next SYN reaches a local task.
    private var shareChain: String {
        let rules: [String] = shares.filter { $0.value > 0 }.sorted { $0.key < $1.key }.map {
            "ip daddr \($0.key) iifname \"br0\" meta l4proto tcp numgen random mod 10000 <= \($0.value - 1) "
                + "redirect to :\(port)"
        }
        guard !rules.isEmpty else { return "" }
        return """
              set stopped { type inet_proto; size 8; flags dynamic, timeout; timeout 30s; }
              chain shares {
                type nat hook prerouting priority dstnat - 1; policy accept;
                \(exemption)
                meta l4proto @stopped return
                \(rules.joined(separator: "\n    "))
              }
              chain refusals {
                type filter hook output priority mangle; policy accept;
                meta l4proto @stopped return
                tcp sport \(port) tcp flags & rst != 0 tcp sequence 0 update @stopped { meta l4proto } drop
              }

            """
    }
}
