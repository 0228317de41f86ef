import CNetlink
import Glibc
import HostSystem
import Overlay
import SwarmCore

/// The `FORWARD` chain of iptables-legacy, which is separate from nftables and sends no notifications.
///
/// Everything here runs in the host's network namespace.
struct LegacyIPTables: Sendable {
    static let ipv4: LegacyIPTables = LegacyIPTables(
        program: "iptables", tableList: "ip_tables_names", domain: AF_INET, level: IPPROTO_IP, entrySize: 112)
    static let ipv6: LegacyIPTables = LegacyIPTables(
        program: "ip6tables", tableList: "ip6_tables_names", domain: AF_INET6, level: IPPROTO_IPV6, entrySize: 168)

    let program: String
    let tableList: String
    let domain: Int32
    let level: Int
    /// The size of a rule's header, `struct ipt_entry` or `struct ip6t_entry`.
    let entrySize: Int

    /// `IPT_SO_GET_INFO` and `IPT_SO_GET_ENTRIES`.
    private static let (getInfo, getEntries): (Int32, Int32) = (64, 65)

    /// Asking for the table would create it.
    var exists: Bool {
        (Sysctl.readFile("/proc/thread-self/net/" + tableList) ?? "").split(separator: "\n").contains("filter")
    }

    /// Changes whenever a rule or a policy of the filter table does. Nil if the host has no such table.
    ///
    /// This is polled, so it does not run iptables, whose lock would make other programs' calls fail.
    func fingerprint() -> [UInt8]? {
        guard exists else { return nil }
        let descriptor: Int32 = socket(domain, Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue), Int32(IPPROTO_RAW))
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        func query(_ option: Int32, _ head: [UInt8], size: Int) -> ArraySlice<UInt8> {
            var bytes: [UInt8] = head + [UInt8](repeating: 0, count: size - head.count)
            var length: socklen_t = socklen_t(size)
            return unsafe getsockopt(descriptor, Int32(level), option, &bytes, &length) == 0 ? bytes[...] : []
        }
        // struct ipt_getinfo: name[32], valid_hooks, hook_entry[5], underflow[5], num_entries, size.
        let info: ArraySlice<UInt8> = query(Self.getInfo, Array("filter".utf8), size: 84)
        // struct ipt_get_entries: name[32], size, padding, entries.
        let size: Int = 40 + Int(info.hostInteger(at: 80))
        var entries = query(Self.getEntries, Array(info.prefix(32) + info.suffix(4)), size: size).dropFirst(40)
        var hasher = Hasher()
        // A header ends with its counters, which change with every packet. The rule's length is 22 or 26 bytes before.
        let lengthOffset = entrySize - (domain == AF_INET ? 22 : 26)
        while case let length = Int(entries.hostInteger(at: lengthOffset, length: 2)), length >= entrySize {
            for part in [entries.prefix(entrySize - 16), entries.prefix(length).dropFirst(entrySize)] {
                unsafe part.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
            }
            entries = entries.dropFirst(length)
        }
        return Array(info) + String(hasher.finalize()).utf8
    }

    func forwardChain() throws(SwarmError) -> ForwardChain {
        ForwardChain(iptablesListing: try run(["-S", "FORWARD"]))
    }

    /// Deletes our rules and, with a prefix, inserts them again.
    func change(_ chain: ForwardChain, prefix: String, isAccepted: Bool) throws(SwarmError) {
        let rules: [[String]] = ["-o", "-i"].map {
            [$0, prefix + "+", "-m", "comment", "--comment", ForwardChain.comment, "-j", "ACCEPT"]
        }
        // By content, because another program may shift the positions. One of the two may be missing.
        if !chain.ownRules.isEmpty { for rule in rules { _ = try? run(["-D", "FORWARD"] + rule) } }
        guard isAccepted, let change = try forwardChain().change else { return }
        for rule in rules { try run(["-I", "FORWARD", String((change.after ?? 0) + 1)] + rule) }
    }

    @discardableResult func run(_ arguments: [String]) throws(SwarmError) -> String {
        let legacy: String = program + "-legacy"
        return try HostCommand.run(Program.find(legacy) == nil ? program : legacy, ["--wait", "5"] + arguments)
    }
}
