import SwarmCore

/// The checks of the firewall, the ports and the routes.
struct NetworkChecks {
    static let linkPrefix = "swm-"
    /// The addresses of the links between the host and swarmd's networks: 169.254.64.0/18.
    static let linkSubnet = IPv4Subnet(IPv4Address(0xA9FE_4000), prefixLength: 18)
    /// A message names at most this many ports or routes.
    static let maximumListed = 5

    let host: HostFacts
    let daemon: DaemonState

    var findings: [Finding] { firewall + ports + routes }

    /// A swarm of one node that advertises a loopback address never hears from another node.
    private var isLoopbackOnly: Bool { daemon.advertiseAddress?.octets.0 == 127 && daemon.peers.isEmpty }

    /// The interface on which other nodes' packets arrive.
    private var uplink: String {
        let own = host.addresses.first { $0.subnet.address == daemon.advertiseAddress && $0.interface != "lo" }
        let route = host.routes.first { $0.subnet.prefixLength == 0 }
        let other = host.addresses.first { $0.interface != "lo" && !$0.interface.hasPrefix(Self.linkPrefix) }
        return (own ?? route ?? other)?.interface ?? ""
    }

    // MARK: Firewall

    private var firewall: [Finding] {
        var findings = host.firewalls.flatMap { [blockedInput($0), blockedForwarding($0)].compactMap(\.self) }
        findings += host.firewallErrors.map {
            .note(
                .firewall, "some rules were not checked: \($0)",
                remedy: "install the packages nftables and iptables, and run the check as root")
        }
        return findings.isEmpty ? [.ok(.firewall, "no rule blocks the traffic that this node needs")] : findings
    }

    private func blockedInput(_ firewall: Firewall) -> Finding? {
        guard !isLoopbackOnly else { return nil }
        let sources: [IPv4Address?] = daemon.peers.isEmpty ? [nil] : daemon.peers
        var chain: String?
        let blocked = (daemon.swarmPorts + daemon.encryptionPorts + daemon.peeringPorts).filter { port in
            let packets = sources.map { Packet(port: port, source: $0, input: uplink) }
            let dropping = packets.lazy.compactMap { firewall.chainThatDrops($0, at: .input) }.first
            chain = chain ?? dropping
            return dropping != nil
        }
        guard let chain else { return nil }
        let message = "\(firewall.name) blocks \(Self.list(blocked))"
        let peers = blocked.contains(where: daemon.peeringPorts.contains) ? " and those of peered swarms" : ""
        let remedy =
            "run `\(firewall.commandToOpen(blocked, in: chain))`. Allow only the other nodes\(peers) if you can"
        return daemon.isInSwarm
            ? .problem(.firewall, message + ", which other nodes need to reach this one", remedy: remedy)
            : .note(.firewall, message + ", which a swarm of several nodes needs", remedy: remedy)
    }

    private func blockedForwarding(_ firewall: Firewall) -> Finding? {
        // The daemon adds its rules together with its links.
        guard let link = host.addresses.first(where: { $0.interface.hasPrefix(Self.linkPrefix) })?.interface else {
            return nil
        }
        // What that chain drops, the administrator means to drop.
        var firewall = firewall
        firewall.chains["DOCKER-USER"] = nil
        let port = HostPort(80, "tcp")
        let packets = [
            Packet(port: port, input: link, output: uplink),
            Packet(port: port, input: uplink, output: link, isTranslated: true),
        ]
        guard let chain = packets.lazy.compactMap({ firewall.chainThatDrops($0, at: .forward) }).first else {
            return nil
        }
        return .problem(
            .firewall,
            "\(firewall.name) drops forwarded packets of the \(Self.linkPrefix)* links, which breaks published ports "
                + "and containers' outgoing connections",
            remedy: "run `\(firewall.commandToForward(link, in: chain))`, and add that to the firewall's configuration")
    }

    // MARK: Ports

    private var ports: [Finding] {
        var swarm: [String: Set<HostPort>] = [:]
        var published: [String: [String: Set<HostPort>]] = [:]
        for holder in host.portHolders {
            let process = holder.process ?? "another process or the kernel"
            if let service = daemon.publishedPorts[holder.port] {
                published[service, default: [:]][process, default: []].insert(holder.port)
                continue
            }
            // VXLAN devices hold the data path port in the kernel. They share it, and swarmd's outlive the daemon.
            let isVXLAN = holder.process == nil && holder.port == HostPort(daemon.dataPathPort, "udp")
            if daemon.swarmPorts.contains(holder.port), !isVXLAN { swarm[process, default: []].insert(holder.port) }
        }
        var findings: [Finding] = swarm.sorted { $0.key < $1.key }.map { process, ports in
            .problem(
                .ports, "\(process) holds \(Self.list(ports.sorted())), which the swarm needs",
                remedy: "stop that program (`docker swarm leave` if it is dockerd), or choose other ports with "
                    + "--listen-addr and --data-path-port of `swarm init` and --gossip-port of swarmd")
        }
        for (service, holders) in published.sorted(by: { $0.key < $1.key }) {
            findings += holders.sorted { $0.key < $1.key }.map { process, ports in
                .problem(
                    .ports, "\(process) holds \(Self.list(ports.sorted())), which service \(service) publishes",
                    remedy: "stop that program, or publish another port with `swarmctl service update --publish-rm "
                        + "... --publish-add ... \(service)`")
            }
        }
        return findings.isEmpty ? [.ok(.ports, "no other process holds a swarm port or a published port")] : findings
    }

    // MARK: Routes

    private var routes: [Finding] {
        var findings: [Finding] = daemon.networks.compactMap { network in
            // VPN clients replace the default route with two routes of prefix length 1.
            guard let overlap = overlap(with: network.subnet, minimumPrefixLength: 2) else { return nil }
            let message =
                "network \(network.name) (\(network.subnet)) overlaps \(overlap), so its containers cannot reach "
                + "the machines in that range"
            guard network.isOverlay else {
                return .note(
                    .routes, message, remedy: "attach containers that need them to a network of another subnet")
            }
            let options = network.isIngress ? "--driver overlay --ingress" : "--driver overlay"
            return .problem(
                .routes, message,
                remedy: "remove the network and recreate it with `swarmctl network create \(options) --subnet "
                    + "FREE_SUBNET \(network.name)`")
        }
        // A wider route, such as the usual 169.254.0.0/16, loses to the routes of swarmd's links.
        if let overlap = overlap(with: Self.linkSubnet, minimumPrefixLength: Self.linkSubnet.prefixLength) {
            findings.append(
                .problem(
                    .routes, "\(Self.linkSubnet), which swarmd uses for its links, overlaps \(overlap)",
                    remedy: "move that interface to another address range"))
        }
        return findings.isEmpty ? [.ok(.routes, "no network overlaps a route or an address of the host")] : findings
    }

    private func overlap(with subnet: IPv4Subnet, minimumPrefixLength: Int) -> String? {
        let routes = host.routes.filter {
            !$0.interface.hasPrefix(Self.linkPrefix) && $0.subnet.prefixLength >= minimumPrefixLength
                && $0.subnet.overlaps(subnet)
        }
        if !routes.isEmpty { return "the host's route " + Self.list(routes.map { "\($0.subnet) on \($0.interface)" }) }
        let own = host.addresses.first {
            !$0.interface.hasPrefix(Self.linkPrefix) && subnet.contains($0.subnet.address)
        }
        return own.map { "the host's address \($0.subnet.address) on \($0.interface)" }
    }

    private static func list(_ items: [some CustomStringConvertible]) -> String {
        let shown = items.prefix(maximumListed).map(\.description).joined(separator: ", ")
        return items.count > maximumListed ? "\(shown) and \(items.count - maximumListed) more" : shown
    }
}
