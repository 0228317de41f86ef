import CNetlink
import Overlay
import SwarmCore

/// One of the four tables `filter` that iptables may use, by the name of its program.
///
/// Everything here runs in the host's network namespace.
enum FilterTable: String, CaseIterable, Sendable {
    case ipv4 = "iptables-nft"
    case ipv6 = "ip6tables-nft"
    case legacyIPv4 = "iptables-legacy"
    case legacyIPv6 = "ip6tables-legacy"

    var isIPv6: Bool { self == .ipv6 || self == .legacyIPv6 }
    var legacy: LegacyIPTables? {
        switch self {
        case .ipv4, .ipv6: nil
        case .legacyIPv4: LegacyIPTables.ipv4
        case .legacyIPv6: LegacyIPTables.ipv6
        }
    }

    private var family: UInt8 { isIPv6 ? 10 : 2 }
    private var jump: [String] { ["FORWARD", "-j", UserChain.name] }

    func userChain() throws(SwarmError) -> UserChain {
        guard let legacy else { return try Self.tables().userChain(family: family) }
        guard legacy.exists else { return UserChain(forward: nil, rules: nil) }
        var chain: UserChain = UserChain(forward: try legacy.forwardChain(), rules: nil)
        // This fails for a missing chain, and prints nothing for an empty one.
        if let first = try? legacy.run(["-S", UserChain.name, "1"]) {
            chain.rules = ForwardChain(iptablesListing: first).rules
        }
        return chain
    }

    func perform(_ repair: UserChain.Repair, on chain: UserChain) throws(SwarmError) {
        guard let legacy else { return try Self.tables().perform(repair, on: chain, family: family) }
        if chain.rules == nil { try legacy.run(["-N", UserChain.name]) }
        // By content, because another program may shift the positions.
        for _ in repair.delete { try legacy.run(["-D"] + jump) }
        if repair.insertsJump { try legacy.run(["-I"] + jump) }
    }

    func remove(_ chain: UserChain) throws(SwarmError) {
        guard let legacy else { return try Self.tables().remove(chain, family: family) }
        for _ in chain.plainJumps { try legacy.run(["-D"] + jump) }
        try legacy.run(["-X", UserChain.name])
    }

    /// All rules of the chain, as text.
    func listing() throws(SwarmError) -> String {
        try HostCommand.run(rawValue, ["--wait", "5", "-S", UserChain.name])
    }

    private static func tables() throws(SwarmError) -> ForeignTables {
        ForeignTables(socket: try NetlinkSocket(NETLINK_NETFILTER))
    }
}
