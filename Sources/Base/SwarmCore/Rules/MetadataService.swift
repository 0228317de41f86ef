/// The service from which a cloud's machine gets its credentials and its user data.
package enum MetadataService {
    /// What a policy or a container's label says about it.
    package enum Access: String, Sendable, Codable, CaseIterable {
        case allow, deny

        package init(from decoder: any Decoder) throws { self = try Self(parsing: String(from: decoder)) }

        package init(parsing text: String) throws(SwarmError) {
            guard let access = Self(rawValue: text) else {
                let shown = String(text.prefix(64)).debugDescription
                throw SwarmError(.invalidArgument, "invalid metadata access \(shown): use allow or deny")
            }
            self = access
        }
    }

    /// Holds a standalone container's ``Access``.
    package static let label = "com.swarmd.metadata"

    /// Most clouds use the first. The others belong to Tencent, Scaleway, Alibaba, Azure's host agent and Oracle.
    package static let ipv4Addresses = [
        "169.254.169.254", "169.254.0.23", "169.254.42.42", "100.100.100.200", "168.63.129.16", "192.0.0.192",
    ]
    /// They belong to AWS, Google, Oracle, Akamai, Scaleway and Alibaba.
    package static let ipv6Addresses = [
        "fd00:ec2::254", "fd20:ce::254", "fd00:c1::a9fe:a9fe", "fd00:a9fe:a9fe::1", "fd00:42::42", "fd00:100::100:200",
    ]
    private static let hostNames = ["metadata", "metadata.google.internal", "metadata.goog", "metadata.tencentyun.com"]
    private static let subnets = (ipv4Addresses + ipv6Addresses).compactMap { IPSubnet($0) }

    /// Whether a rule of the egress list has exactly one of the addresses. A wider subnet does not count.
    package static func isNamed(inList list: String) -> Bool {
        ((try? EgressRule.list(list)) ?? []).contains { rule in
            subnets.contains { rule.destination == .subnet($0) }
        }
    }

    /// Whether the egress list lets HTTP pass to one of the addresses.
    package static func isWithin(list: String) -> Bool {
        let rules = (try? EgressRule.list(list)) ?? []
        return (ipv4Addresses + ipv6Addresses.map { "[\($0)]" }).contains {
            (try? EgressRule("\($0):80"))?.isWithin(rules) == true
        }
    }

    package static func isHost(ofURL url: String) -> Bool {
        let authority = URLParts(url, allowsQuery: true).authority.split(separator: "@").last ?? ""
        guard let host = URLParts.split(authority)?.host else { return false }
        let name = String(host).lowercased()
        return hostNames.contains(name) || IPSubnet(name).map(subnets.contains) == true
    }
}
