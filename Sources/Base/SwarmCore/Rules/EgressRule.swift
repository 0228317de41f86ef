/// One item of `allow.to`: `DESTINATION[:PORTS]`. Before ports, an IPv6 destination stands in brackets.
package struct EgressRule: NetworkRule {
    package enum Destination: Sendable, Hashable {
        /// Every address but ``EgressRule/privateSubnets`` and those of nodes.
        case internet
        case subnet(IPSubnet)
    }

    /// The addresses under which tasks reach the services of peered swarms.
    package static let peers: IPv4Subnet = IPv4Subnet(IPv4Address(248 << 24), prefixLength: 6)
    /// With Azure's host agent, and with the IPv6 prefixes that lead to any IPv4 address.
    package static let privateSubnets: [IPSubnet] = [
        "0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "168.63.129.16/32", "169.254.0.0/16",
        "172.16.0.0/12",
        "192.0.0.0/24", "192.168.0.0/16", "198.18.0.0/15", "224.0.0.0/3", "::/3", "2002::/16", "4000::/2", "8000::/1",
    ].compactMap { IPSubnet($0) }

    package let destination: Destination
    package let ports: RulePorts?

    package init(_ text: String) throws(SwarmError) {
        let shown: String = String(text.prefix(100)).debugDescription
        var (name, portText): (Substring, Substring?) = (text[...], nil)
        if IPSubnet(text) == nil, text.last != "]", let colon = text.lastIndex(of: ":") {
            (name, portText) = (text[..<colon], text[colon...].dropFirst())
        }
        if name.first == "[", let end = name.firstIndex(of: "]") {
            name = name[..<end].dropFirst() + name[end...].dropFirst()
        }
        destination = try Self.destination(String(name), of: shown)
        ports = try portText.map { text throws(SwarmError) in try RulePorts(text, of: shown) }
    }

    package var description: String {
        let name: String =
            switch destination {
            case .internet: "internet"
            case .subnet(.v4(let subnet)): subnet == Self.peers ? "peers" : subnet.description
            case .subnet(.v6(let subnet)): ports == nil ? subnet.description : "[\(subnet)]"
            }
        return name + (ports.map { ":\($0)" } ?? "")
    }

    /// Whether single rules of the ceiling allow all that this one does. Nodes' addresses are left to the nodes.
    package func isWithin(_ ceiling: [EgressRule]) -> Bool {
        func isGranted(_ matches: (Destination) -> Bool) -> Bool {
            ceiling.contains { matches($0.destination) && $0.covers(ports) }
        }
        guard case .subnet(let own) = destination else {
            return isGranted { $0 == .internet || $0 == .subnet(.v4(IPv4Subnet(IPv4Address(0), prefixLength: 0))) }
        }
        let isPublic: Bool = !Self.privateSubnets.contains { $0.contains(own) || own.contains($0) }
        return isGranted { if case .subnet(let wider) = $0 { wider.contains(own) } else { isPublic } }
    }

    private func covers(_ other: RulePorts?) -> Bool {
        guard let ports else { return true }
        guard let other else { return false }
        return other.range.clamped(to: ports.range) == other.range && other.transport == ports.transport
    }

    private static func destination(_ name: String, of rule: String) throws(SwarmError) -> Destination {
        if name == "internet" { return .internet }
        if name == "peers" { return .subnet(.v4(peers)) }
        guard let subnet = IPSubnet(name) else {
            throw SwarmError(
                .invalidArgument,
                "the destination of \(rule) is not an address, a subnet, internet or peers. Services on the task's "
                    + "networks need no rule, and host names need a proxy")
        }
        // A slip such as 10.1.2.3/2 would open a quarter of all addresses.
        guard IPv4Subnet(name).map(IPSubnet.v4) ?? IPv6Subnet(name).map(IPSubnet.v6) ?? subnet == subnet else {
            throw SwarmError(.invalidArgument, "\(rule) has host bits: write the address alone, or \(subnet)")
        }
        return .subnet(subnet)
    }
}

extension IPSubnet {
    fileprivate func contains(_ other: IPSubnet) -> Bool {
        switch (self, other) {
        case (.v4(let own), .v4(let other)): own.prefixLength <= other.prefixLength && own.contains(other.address)
        case (.v6(let own), .v6(let other)): own.prefixLength <= other.prefixLength && own.contains(other.address)
        default: false
        }
    }
}
