package import LoadBalancer
package import Reports
import SwarmCore

/// Finds the rules in `DOCKER-USER` that were written for dockerd's packets, and miss swarmd's.
package struct UserChainReview {
    private struct Rule {
        /// The options that are not negated, with their values.
        var options: [Substring: Substring] = [:]
        let isBareReturn: Bool

        init(_ words: [Substring]) {
            isBareReturn = words.dropFirst(2).elementsEqual(["-j", "RETURN"])
            for index in words.indices.dropFirst(2).dropLast() where words[index - 1] != "!" {
                if words[index].hasPrefix("-") { options[words[index]] = words[index + 1] }
            }
        }

        var mayBlock: Bool { options["-j"] != "ACCEPT" && options["-j"] != "RETURN" }
        var links: [Substring] { [options["-i"], options["-o"]].compactMap(\.self) }
        var destination: IPv4Subnet? { options["-d"].flatMap { IPv4Subnet(String($0)) } }

        /// Whether one of these options lists the port, and the rule is for its protocol.
        func has(_ port: UInt16, _ transport: TransportProtocol, in names: Substring...) -> Bool {
            guard options["-p"].map({ $0 == transport.rawValue }) != false else { return false }
            let lists: [Substring] = names.compactMap { options[$0] }
            return lists.flatMap { $0.split(separator: ",") }.contains { item in
                let ends: [UInt16] = item.split(separator: ":").compactMap { UInt16($0) }
                return ends.first.map { $0 <= port } == true && ends.last.map { port <= $0 } == true
            }
        }
    }

    private static let uplinks: IPv4Subnet = LinkAlias.realSubnet
    private static let dockerRange: IPv4Subnet = IPv4Subnet(IPv4Address(0xAC10_0000), prefixLength: 12)

    private let program: String
    private let rules: [Rule]
    private var subject: String { "\(UserChain.name) of \(program)" }

    /// `listing` is what `program -S DOCKER-USER` prints.
    package init(program: String, listing: String) {
        self.program = program
        rules = listing.split(separator: "\n").filter { $0.hasPrefix("-A ") }.map { Rule($0.split(separator: " ")) }
    }

    /// For the tables, named by their programs, in which nothing leads to the chain's rules.
    package static func finding(dormantIn programs: [String]) -> Finding {
        let command: String = programs.map { "\($0) -I FORWARD -j \(UserChain.name)" }.joined(separator: " && ")
        return .note(
            .firewall,
            "the rules in \(UserChain.name) of \(programs.joined(separator: " and ")) have no effect, because FORWARD "
                + "does not jump there first",
            remedy: "check that they admit your clients, and run `\(command)` once. swarmd then keeps that jump, also "
                + "after a reboot. It adds the jump itself in a swarm of feature level 18")
    }

    package static func finding(relayedPorts count: Int) -> Finding {
        .note(
            .firewall,
            "the IPv6 rules in \(UserChain.name) have no effect on \(count) published port\(count == 1 ? "" : "s"), "
                + "whose IPv6 clients swarmd relays",
            remedy: "put the same rules into INPUT, or use --publish-from")
    }

    package func findings(for ports: [PublishedPort], in host: HostRuleset?) -> [Finding] {
        [behindReturn, missedAddresses, missedLinks, missedPort(ports, host)].compactMap(\.self)
    }

    private var behindReturn: Finding? {
        guard rules.drop(while: { !$0.isBareReturn }).contains(where: { !$0.isBareReturn }) else { return nil }
        return .note(
            .firewall, "the last rules in \(subject) have no effect, because they follow a RETURN",
            remedy: "add them with -I instead of -A")
    }

    /// ufw-docker knows containers by their private addresses.
    private var missedAddresses: Finding? {
        let blocked: [IPv4Subnet] = rules.filter { $0.mayBlock && $0.options["-s"] == nil }
            .filter { $0.options["-i"]?.hasPrefix("swm-") != true }.compactMap(\.destination)
        // A rule for all link-local addresses sees the links' alias.
        guard !blocked.contains(where: { $0.prefixLength != 16 && Self.uplinks.overlaps($0) }),
            let range = blocked.first(where: Self.dockerRange.overlaps)
        else { return nil }
        let missed: String =
            "the rules for \(range) in \(subject) have no effect on swarmd's published ports, whose packets go to "
            + "\(Self.uplinks)"
        let remedy: String =
            "repeat the rules for that range. With ufw-docker, run `ufw-docker install --docker-subnets 10.0.0.0/8 "
            + "172.16.0.0/12 192.168.0.0/16 \(Self.uplinks) fd00::/8 && ufw reload`"
        let admitted: [IPv4Subnet] = rules.filter { !$0.mayBlock }
            .compactMap { $0.options["-s"].flatMap { IPv4Subnet(String($0)) } }
        guard admitted.contains(where: Self.dockerRange.overlaps), !admitted.contains(where: Self.uplinks.overlaps)
        else { return .note(.firewall, missed, remedy: remedy) }
        return .problem(
            .firewall,
            missed + ". They also drop the tasks' own connections to private addresses, which come from that range",
            remedy: remedy)
    }

    private var missedLinks: Finding? {
        let links: [Substring] = rules.filter(\.mayBlock).flatMap(\.links)
        guard !links.contains(where: { $0.hasPrefix("swm-") }),
            let link = links.first(where: { $0.hasPrefix("docker") || $0 == "br-+" })
        else { return nil }
        return .note(
            .firewall, "the rules for \(link) in \(subject) have no effect on swarmd's containers",
            remedy: "repeat them for the links swm-+")
    }

    /// With dockerd, the chain sees the container's own port, except on the routing mesh.
    private func missedPort(_ ports: [PublishedPort], _ host: HostRuleset?) -> Finding? {
        let portRules: [Rule] = rules.filter { rule in
            ["--dport", "--dports", "--ctorigdstport"].contains { rule.options[$0] != nil }
        }
        for port in ports where port.mode == .host && port.hostAddress?.octets.0 != 127 {
            guard let seen = host?.ports[port.key]?.port,
                portRules.contains(where: { $0.has(port.targetPort, port.transport, in: "--dport", "--dports") }),
                !portRules.contains(where: {
                    $0.has(seen, port.transport, in: "--dport", "--dports")
                        || $0.has(port.publishedPort, port.transport, in: "--ctorigdstport")
                })
            else { continue }
            return .note(
                .firewall,
                "the rules for port \(port.targetPort) in \(subject) have no effect on the published port \(port.key)",
                remedy: "match it with `-m conntrack --ctorigdstport \(port.publishedPort)`, or give fail2ban the "
                    + "action iptables-allports")
        }
        return nil
    }
}
