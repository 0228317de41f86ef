import APITypes
package import SwarmClient
package import SwarmCore
package import SwarmModel

/// A checked request for a tunnel, from which its service and the machine's file follow.
package struct TunnelPlan: Sendable {
    static let label: String = TunnelLabel.key
    /// Flags of `service create` that `tunnel add` passes on.
    static let serviceFlags: [String] = ["allow-from", "constraint"]
    /// Reserved by RFC 2544, and so rare on the networks that a laptop visits.
    private static let pool: IPv4Subnet = IPv4Subnet(IPv4Address(0xc613_0000), prefixLength: 16)
    private static let unusable: [IPv4Subnet] = ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3"]
        .compactMap { IPv4Subnet($0) }

    let name: String
    let networks: [NetworkSummary]
    let routes: [IPv4Subnet]
    /// The hosts at which the machine finds the published port.
    package let endpoints: [String]
    package let subnet: IPv4Subnet
    private let flags: ParsedFlags

    var gateway: IPv4Address { subnet.network.advanced(by: 1) }
    var machine: IPv4Address { subnet.network.advanced(by: 2) }
    var setsDNS: Bool { !flags.isOn("no-dns") }

    /// `taken` has the subnets of the swarm's networks and of its other tunnels.
    package init(name: String, flags: ParsedFlags, networks: [NetworkSummary], nodes: [Node], taken: [IPv4Subnet])
        throws
    {
        guard name.count <= 50, Self.isName(name, allowing: "-") else {
            throw CommandFailure(
                "invalid name \(name.debugDescription): use up to 50 letters, digits and inner hyphens, with a letter")
        }
        guard !networks.isEmpty else { throw CommandFailure("give the network that the machine joins with --network") }
        var routes: [IPv4Subnet] = []
        for network in networks {
            let own: [IPv4Subnet] = Self.subnets(of: network)
            guard network.driver == "overlay", network.ingress != true, !own.isEmpty else {
                throw CommandFailure("a tunnel cannot join \(network.name): give an overlay network other than ingress")
            }
            guard !own.contains(where: { routes.contains(where: $0.overlaps) }) else {
                throw CommandFailure("network \(network.name) is given twice, or overlaps another that is given")
            }
            routes += own
        }
        let endpoints: [String] = try Self.hosts(flags.list("endpoint"), nodes: nodes, routes: routes)
        let addresses: [String] = endpoints + nodes.compactMap(\.status.addr)
        let hosts: [IPv4Subnet] = addresses.compactMap { IPv4Subnet($0 + "/32") }
        self.subnet = try Self.freeSubnet(flags.text("subnet"), taken: taken + routes + hosts)
        self.name = name
        self.flags = flags
        self.networks = networks
        self.routes = routes
        self.endpoints = endpoints
    }

    static func subnets(of network: NetworkSummary) -> [IPv4Subnet] {
        (network.ipam?.config ?? []).compactMap { IPv4Subnet($0.Subnet ?? "")?.canonical }
    }

    static func secretName(_ name: String) -> String { "tunnel-" + name }

    /// Only such names enter the machine's file, which root runs there.
    static func isName(_ text: String, allowing marks: String) -> Bool {
        guard let first = text.first, let last = text.last, !marks.contains(first), !marks.contains(last) else {
            return false
        }
        return text.contains(where: \.isLetter) && text.isAlphanumeric(or: marks)
    }

    /// The refusal does not repeat the text, which may be a private key.
    package static func publicKey(_ text: String) throws -> String {
        guard let bytes = Base64.decode(Array(text.trimmed.utf8)), bytes.count == 32, bytes.contains(where: { $0 != 0 })
        else { throw CommandFailure("invalid --public-key: give the 44 characters that `wg pubkey` prints") }
        return Base64.string(bytes)
    }

    private static func hosts(_ given: [String], nodes: [Node], routes: [IPv4Subnet]) throws -> [String] {
        let ready: [Node] = nodes.filter { $0.status.state == "ready" }
        let managers: [String] = ready.filter { $0.managerStatus != nil }.compactMap(\.status.addr).sorted()
        let workers: [String] = ready.filter { $0.managerStatus == nil }.compactMap(\.status.addr).sorted()
        let hosts: [String] = given.isEmpty ? Array((managers + workers).prefix(3)) : given
        guard !hosts.isEmpty else { throw CommandFailure("no ready node has an address: give one with --endpoint") }
        return try hosts.map { (host: String) throws -> String in
            if let address = IPv6Address(host) { return "[\(address)]" }
            if let address = IPv4Address(host) {
                guard let route = routes.first(where: { $0.contains(address) }) else { return host }
                throw CommandFailure("endpoint \(host) lies in \(route), which the machine routes into the tunnel")
            }
            guard isName(host, allowing: "-.") else {
                throw CommandFailure(
                    "invalid --endpoint \(host.debugDescription): give an address or a host name, without a port")
            }
            guard hosts.count == 1 else {
                throw CommandFailure("give several endpoints as addresses: a broken tunnel cannot resolve \(host)")
            }
            return host
        }
    }

    private static func freeSubnet(_ given: String?, taken: [IPv4Subnet]) throws -> IPv4Subnet {
        guard let given else {
            for offset in stride(from: 0, to: 1 << 16, by: 4) {
                let subnet: IPv4Subnet = IPv4Subnet(pool.network.advanced(by: offset), prefixLength: 30)
                if !taken.contains(where: subnet.overlaps) { return subnet }
            }
            throw CommandFailure("all of \(pool) is in use: give the tunnel another --subnet")
        }
        guard let subnet = IPv4Subnet(given), subnet == subnet.canonical, subnet.prefixLength <= 30 else {
            throw CommandFailure(
                "invalid --subnet \(given.debugDescription): give an IPv4 subnet of /30 or larger, like 172.16.9.0/30")
        }
        if let other = (unusable + taken).first(where: subnet.overlaps) {
            throw CommandFailure("--subnet \(subnet) overlaps \(other), which is reserved or in use in the swarm")
        }
        return subnet
    }

    package func spec(image: String, machineKey: String, secretID: String) throws(SwarmError) -> ServiceSpec {
        let secret: String = Self.secretName(name)
        let port: String = flags.text("port").map { ",published=" + $0 } ?? ""
        let settings: KeyValuePairs<String, String> = [
            "name": name, "label": "\(Self.label)=\(subnet)", "entrypoint": "tunnel",
            "publish": "target=51820,protocol=udp" + port, "secret": "source=\(secret),target=key,mode=0400",
            "sysctl": "net.ipv4.ip_forward=1", "container-devices": "/dev/net/tun",
            "cap-drop": "ALL", "cap-add": "NET_ADMIN",
            // dnsmasq needs these to become the user nobody.
            "cap-add": "SETUID", "cap-add": "SETGID", "cap-add": "NET_BIND_SERVICE",
            // The machine's one flow never ends, so a drain would only wait.
            "drain-timeout": "0s", "stop-grace-period": "1s", "restart-delay": "1s", "update-monitor": "2s",
            "update-order": "start-first", "update-failure-action": "rollback",
        ]
        var all: ParsedFlags = ParsedFlags()
        for (flag, value) in settings { all.set(flag, value) }
        // The loop in the machine's file listens for these.
        if endpoints.count > 1 { all.set("env", "KEEPALIVE=2") }
        for network in networks { all.set("network", network.id) }
        for flag in Self.serviceFlags { for value in flags.list(flag) { all.set(flag, value) } }
        if flags.list("allow-from").allSatisfy(\.isEmpty) { all.set("allow-from", AllowRule.nobody) }
        let words: [String] = [image, "run", machineKey, gateway.description, machine.description]
        return try ServiceCreation(
            flags: all, arguments: words + routes.map(\.description),
            references: ReferenceTable(secrets: [secret: secretID])
        ).spec()
    }
}
