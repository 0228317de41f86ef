package import Reports
import SwarmCore

extension HostInspector {
    /// What a `FirewallMirror` needs. Blocks while it runs `nft`, `iptables-save` and `ipset`.
    package static func inspectFirewalls() -> HostFacts {
        var host = HostFacts()
        addFirewalls(to: &host)
        host.routes = KernelTables.routes(SystemFile.text("/proc/thread-self/net/route"))
        host.addresses = addresses()
        // A line has the address as 32 hexadecimal digits, four numbers, and the interface.
        for line in SystemFile.text("/proc/thread-self/net/if_inet6").split(separator: "\n") {
            guard let high = UInt64(line.prefix(16), radix: 16),
                let low = UInt64(line.dropFirst(16).prefix(16), radix: 16),
                let name = line.split(separator: " ").last
            else { continue }
            host.ipv6Addresses.append((String(name), IPv6Address(high: high, low: low)))
        }
        return host
    }
}
