package import SwarmCore

/// The response of `GET /swarmd/data-path`: the address that carries a node's overlay traffic, and the private ones
/// that could. The data path is always IPv4.
package struct DataPath: Sendable, Equatable, Codable {
    package struct Link: Sendable, Equatable, Codable, CustomStringConvertible {
        package var address: IPv4Address
        /// Nil behind NAT, where no interface has the address.
        package var interface: String?

        package var description: String { "\(address)" + (interface.map { " (\($0))" } ?? "") }

        enum CodingKeys: String, CodingKey { case address = "Address", interface = "Interface" }
    }

    private static let maximumPrivateLinks = 3
    /// RFC 1918, the range for benchmarks, and last that of carriers' NAT and of Tailscale.
    private static let privateRanges: [IPv4Subnet] = [
        "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "198.18.0.0/15", "100.64.0.0/10",
    ].compactMap { IPv4Subnet($0) }
    /// The links that engines for containers and virtual machines make. They lead to no other server.
    private static let localPrefixes: [String] = [
        NetworkChecks.linkPrefix, "docker", "podman", "cni", "nerdctl", "flannel", "cilium", "kube-", "virbr", "lxcbr",
        "lxdbr", "incusbr",
    ]
    package static let clearTextRemedy: String =
        "they are encrypted as soon as all nodes are upgraded and up, and have shaken hands on WireGuard's ports. "
        + "`swarmctl doctor` on each node names the peers that it cannot reach. Remove nodes that are gone"
    package static let clearTextProblem: Finding = .problem(
        .routes, "overlay networks still cross public links in clear text", remedy: clearTextRemedy)

    package var link: Link
    package var isPublic: Bool
    /// Other links with a private address, the likeliest first. Empty unless the address is public.
    package var privateLinks: [Link]
    /// Nil unless overlay traffic crosses a public link in clear text.
    package var note: Finding?

    package init(_ address: IPv4Address, among interfaces: [(name: String, address: IPv4Address)]) {
        let interface: String? = interfaces.first { $0.address == address }?.name
        (link, isPublic) = (Link(address: address, interface: interface), Self.isPublic(address))
        // A private address on the public link, such as DigitalOcean's anchor address, is no way around that link.
        let others = isPublic ? interfaces.filter { $0.name != interface && !Self.isLocal($0.name) } : []
        let found: [Link] = Self.privateRanges.flatMap { range in
            others.filter { range.contains($0.address) }.map { Link(address: $0.address, interface: $0.name) }
        }
        privateLinks = Array(found.prefix(Self.maximumPrivateLinks))
    }

    package static func isPublic(_ address: IPv4Address) -> Bool {
        !EgressRule.privateSubnets.contains { if case .v4(let range) = $0 { range.contains(address) } else { false } }
    }

    /// Whether traffic between these data-path addresses counts as crossing a public link.
    package static func isPublic(between one: IPv4Address, and other: IPv4Address) -> Bool {
        one != other && (isPublic(one) || isPublic(other))
    }

    /// Docker names its bridges `br-` and twelve digits of the network's ID.
    private static func isLocal(_ name: String) -> Bool {
        name == "lo" || localPrefixes.contains { name.hasPrefix($0) }
            || name.hasPrefix("br-") && name.count == 15 && name.dropFirst(3).allSatisfy(\.isHexDigit)
    }

    enum CodingKeys: String, CodingKey {
        case link = "Link", isPublic = "Public", privateLinks = "PrivateLinks", note = "Note"
    }
}
