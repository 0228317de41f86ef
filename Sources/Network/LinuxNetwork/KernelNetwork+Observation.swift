import FoundationEssentials
import Glibc
import LoadBalancer
import Overlay
import SwarmCore

extension KernelNetwork {
    /// Reads what the kernel holds. Rules are not read back: they count as loaded until a notification says that
    /// another program changed them.
    func observe(sandboxesMax: Int = .max) throws(SwarmError) {
        let ids = Set(try entries("\(configuration.runDirectory)/networks"))
        for id in ids.union(observed.networks.keys) { try observeNetwork(id) }
        var sandboxes: [String: ObservedSandbox] = [:]
        let all = try entries("\(configuration.runDirectory)/netns")
        // Each call goes on where the last one stopped.
        let last = lastObservedSandbox
        let due = (all.filter { $0 > last } + all.filter { $0 <= last }).prefix(sandboxesMax)
        lastObservedSandbox = due.last ?? ""
        let dueSet = Set(due)
        for id in all {
            if !dueSet.contains(id), let known = observed.sandboxes[id] {
                sandboxes[id] = known
                continue
            }
            let path = namespacePath(of: id)
            guard isNetworkNamespace(path) else {
                removeNetworkNamespace(path)
                continue
            }
            sandboxes[id] = try observeSandbox(path)
            // A link that has lost the return path has lost the tables' routes too.
            if let known = observed.sandboxes[id], !known.replyTables.isEmpty, sandboxes[id]?.returnPath != nil,
                (try? ReplyTableLoader.areLoaded(known.replyTables, in: path)) == true
            {
                sandboxes[id]?.replyTables = known.replyTables
            }
            observed.ipv6.sandboxes[id] = try? IPv6Namespace.observeSandbox(path: path)
        }
        observed.sandboxes = sandboxes
        try observeHost()
    }

    /// Reads the host's links and routes, and the host's end of every uplink.
    func observeHost() throws(SwarmError) {
        applied = nil
        let device = try uplinkDevice()
        let socket = device.host
        let (links, addresses, routes) = (try socket.links(), try socket.addresses(), try socket.routes())
        observed.linkMTUs = linkMTUs(links, addresses)
        observed.vlans = Set(links.filter { $0.alias == vlanMark }.map(\.name))
        observed.hostGateways = Set(
            routes.filter { $0 == .hostGateway($0.destination.address) }.map(\.destination.address))
        let uplinks = links.filter { isDoor($0.name) }
        for id in Array(observed.networks.keys) {
            guard let link = uplinks.first(where: { $0.alias == id }) else {
                // It keeps its number for the repair.
                observed.networks[id]?.uplink?.isWorking = false
                observed.networks[id]?.uplink?.routes = []
                continue
            }
            observed.networks[id]?.uplink = device.observe(
                link, addresses: addresses, routes: routes, innerAddress: networkHandles[id]?.uplinkAddress)
            if link.mtu != observed.networks[id]?.mtu { observed.networks[id]?.mtu = 0 }
        }
        for link in uplinks {
            observed.nextUplink = max(observed.nextUplink, Int(UInt16(link.name.drop { !$0.isNumber }) ?? 0) + 1)
        }
        let (ours, others) = (Set(uplinks.map(\.index)), links.filter { !isDoor($0.name) && $0.name != "lo" })
        var found = try inHost { () throws(SwarmError) in
            var host = ObservedHost()
            guard let forwards = Sysctl.read("net/ipv4/ip_forward") else { throw systemError("read ip_forward") }
            host.isRouter = forwards == 1
            host.links = others.compactMap { link in
                guard let isOn = host.isRouter ? true : self.linkForwarding.isOn(link.name) else { return nil }
                var found = ObservedHost.Link(name: link.name, isBridge: link.isBridge, isForwarding: isOn)
                found.isForwardingForOthers = isOn && !self.linkForwarding.isOurs(link.name)
                return found
            }
            return host
        }
        let main = routes.filter { $0.table == 254 && !ours.contains($0.index) }
        found.routes = main.filter { $0.destination.prefixLength > 0 }.map {
            .init(destination: $0.destination, isOnLink: $0.gateway == nil && $0.type == RouteType.unicast)
        }
        // A link that is down has no route, and libnl lists only the first of two routes to one destination.
        found.routes += addresses.filter { !ours.contains($0.index) }.map {
            .init(destination: $0.subnet.canonical, isOnLink: true)
        }
        found.addresses = addresses.filter { !ours.contains($0.index) }.map(\.subnet.address)
        found.localSubnets =
            routes.filter { $0.table == 255 && $0.type == RouteType.local && !ours.contains($0.index) }
            .map(\.destination)
        let defaultLink = main.first { $0.destination.prefixLength == 0 }?.index
        found.defaultMTU = others.first { $0.index == defaultLink }?.mtu
        observed.host = found
        // IPv6 state that cannot be read counts as missing, and never stops IPv4.
        try? ipv6.observeHost(&observed, links: links, ipv6Context(socket))
    }

    /// Reads the inside of one network's namespace. ``observeHost()`` must follow.
    func observeNetwork(_ id: String) throws(SwarmError) {
        applied = nil
        let path = networkPath(id)
        guard isNetworkNamespace(path) else {
            try? closeUplink(id)
            removeNetworkNamespace(path)
            nftables.close(path)
            (networkHandles[id], observed.networks[id], observed.ipv6.networks[id]) = (nil, nil, nil)
            return
        }
        let known = networkHandles[id]
        networkHandles[id] = try openInNetworkNamespace(path) { () throws(SwarmError) in
            try Self.writeNetworkSysctls()
            if let known { return known }
            return try NamespaceHandles(networkID: id)
        }
        var network = try observeLinks(of: id)
        let former = observed.networks[id]
        (network.balancer, network.gatewayTable) = (former?.balancer, former?.gatewayTable)
        network.uplink = former?.uplink
        observed.networks[id] = network
        observed.ipv6.networks[id] = try? IPv6Namespace.observeNetwork(socket: handles(id).netlink, path: path)
    }

    private func linkMTUs(
        _ links: [NetlinkSocket.Link], _ addresses: [NetlinkSocket.Address]
    ) -> [IPv4Address: Int] {
        let own = links.filter { !isDoor($0.name) }
        let mtus = Dictionary(own.map { ($0.index, $0.mtu) }, uniquingKeysWith: { first, _ in first })
        return Dictionary(
            addresses.compactMap { address in mtus[address.index].map { (address.subnet.address, $0) } },
            uniquingKeysWith: { first, _ in first })
    }

    private func observeLinks(of id: String) throws(SwarmError) -> ObservedNetwork {
        var network = ObservedNetwork()
        let socket = try handles(id).netlink
        let (links, addresses, routes) = (try socket.links(), try socket.addresses(), try socket.routes())
        let bridge = links.first { $0.name == Names.bridge }
        if let link = links.first(where: { $0.name == Names.tunnel }), let tunnel = link.tunnel {
            network.tunnel = ObservedTunnel(
                vni: tunnel.vni, port: tunnel.port, address: tunnel.address,
                isBridged: link.master == bridge?.index && link.isUp)
            network.forwarding = try socket.forwarding(link.index)
        }
        if let link = links.first(where: { $0.name == Names.publicTunnel }), let tunnel = link.tunnel {
            network.publicTunnel = ObservedTunnel(
                vni: tunnel.vni, port: tunnel.port, address: tunnel.address,
                isBridged: link.master == bridge?.index && link.isUp)
            let entries = try socket.forwarding(link.index)
            (network.forwarding.publicTunnels, network.forwarding.publicBridged) = (entries.tunnels, entries.bridged)
        }
        portLinks = portLinks.filter { $0.value.networkID != id }
        // Of two links with one alias, the newer one is the container's.
        for link in links.sorted(by: { $0.index < $1.index }) {
            nextPort = max(nextPort, (Int(link.name.drop { !$0.isNumber }) ?? 0) + 1)
            // What is on its way out is no damage; what is still there on the next look is.
            guard let port = link.alias.flatMap(PortID.init), departing[id]?.contains(link.index) != true else {
                continue
            }
            network.ports.insert(port)
            portLinks[port] = (id, link.index, link.name)
            if !link.isUp || link.master != bridge?.index { network.brokenPorts.insert(port) }
        }
        let uplink = links.first { link in
            link.name == Names.uplink && link.isUp
                && routes.contains { $0.destination.prefixLength == 0 && $0.table == 254 && $0.index == link.index }
        }
        networkHandles[id]?.uplinkAddress = addresses.first { $0.index == uplink?.index }?.subnet.address
        guard let bridge, bridge.isUp else { return network }
        network.mac = bridge.mac
        network.mtu = links.allSatisfy { !$0.isOurs(bridge) || $0.mtu == bridge.mtu } ? bridge.mtu : 0
        network.gateway = addresses.first { $0.index == bridge.index }?.subnet
        network.virtualIPs = Set(
            routes.filter {
                $0.type == UInt8(RouteType.local) && $0.table == 255 && $0.index == bridge.index
                    && $0.destination.prefixLength == 32 && $0.destination.address != network.gateway?.address
            }.map(\.destination.address))
        return network
    }

    private func observeSandbox(_ path: String) throws(SwarmError) -> ObservedSandbox {
        let socket = try openInNetworkNamespace(path) { () throws(SwarmError) in try NetlinkSocket() }
        var sandbox = ObservedSandbox()
        let addresses = try socket.addresses()
        for link in try socket.links() {
            guard link.name.hasPrefix("eth"), let index = Int(link.name.dropFirst(3)) else { continue }
            // Also without an address: what is half made must go before it can be made again.
            if link.isChild, let network = link.alias { sandbox.children[index] = network }
            guard let mac = link.mac,
                let subnet = addresses.first(where: { $0.index == link.index })?.subnet
            else { continue }
            sandbox.interfaces[index] = ObservedInterface(
                address: subnet.address, prefixLength: subnet.prefixLength, mac: mac)
            sandbox.mtus[index] = link.mtu
        }
        let routes = try socket.routes()
        sandbox.defaultGateway = routes.first { $0.destination.prefixLength == 0 && $0.table == 254 }?.gateway
        guard var back = Self.returnPath(routes, addresses) else { return sandbox }
        (back.datagramPorts, back.ownRouting) = try PortRules(socket: socket).read()
        sandbox.returnPath = back
        return sandbox
    }

    // MARK: - Files

    /// The names in a directory, sorted; none if it is missing. Namespaces that are not listed are replaced.
    nonisolated func entries(_ directory: String) throws(SwarmError) -> [String] {
        do { return try FileManager.default.contentsOfDirectory(atPath: directory).sorted() } catch {
            if (error as? CocoaError)?.code == .fileReadNoSuchFile { return [] }
            throw SwarmError(.unavailable, "cannot list \(directory): \(error)")
        }
    }

    nonisolated func makeDirectory(_ path: String) throws(SwarmError) {
        guard unsafe mkdir(path, 0o711) == 0 || errno == EEXIST else {
            throw systemError("create directory \(path)")
        }
    }

    /// Only when it is empty: others may keep files in the run directory.
    nonisolated func removeDirectory(_ path: String) { _ = unsafe rmdir(path) }
}

extension NetlinkSocket.Link {
    /// Some kernels put links of their own into every namespace.
    func isOurs(_ bridge: Self?) -> Bool {
        name == Names.bridge || name == Names.uplink || bridge.map { master == $0.index } ?? false
    }
}

enum Names {
    static let bridge = "br0"
    static let uplink = Uplink.innerName
    static let tunnel = "vx0"
    static let publicTunnel = "vx1"
}

enum RouteType {
    static let unicast: UInt8 = 1
    static let local: UInt8 = 2
}
