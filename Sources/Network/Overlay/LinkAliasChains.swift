import LoadBalancer
import Reports
import SwarmCore

extension LinkAlias {
    /// One chain swaps the address just before the firewall's chains, and one swaps it back right after them.
    /// `prefix` starts the name of every uplink.
    func chains(prefix: String) -> [RuleChain] {
        let field = address == .source ? "saddr" : "daddr"
        var links = ["\(isArriving ? "iifname" : "oifname") \"\(prefix)*\""]
        // The host's call of its own published port keeps its first interface until the end of this hook.
        if hook == .output { links.append("oifname \"lo\" ct status dnat") }
        func rules(_ subnet: IPv4Subnet, _ action: String) -> [String] {
            links.map { "\($0) ip \(field) \(subnet) \(action)" }
        }
        let difference = IPv4Address(Self.realSubnet.network.value ^ Self.subnet.network.value)
        let swap = "ip \(field) set ip \(field) ^ \(difference)"
        let name = "\(hook.rawValue)_\(field)_\(UInt32(truncatingIfNeeded: priority))"
        return [
            RuleChain(
                name: "alias_" + name, hook: "filter hook \(hook.rawValue) priority \(priority - 1)",
                // A packet that really has such an address would get the wrong one back.
                rules: rules(Self.subnet, "drop") + rules(Self.realSubnet, swap)),
            RuleChain(
                name: "real_" + name, hook: "filter hook \(hook.rawValue) priority \(priority + 1)",
                rules: rules(Self.subnet, swap)),
        ]
    }
}
