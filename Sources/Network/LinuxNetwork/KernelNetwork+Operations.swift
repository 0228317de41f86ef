import CNetlink
import Glibc
import LoadBalancer
import Logging
import Overlay
import SwarmCore

extension KernelNetwork {
    /// Carries out one step and notes it in `observed`.
    func perform(_ operation: NetworkOperation) throws(SwarmError) {
        switch operation {
        case .removeSandbox(let id): removeSandbox(id)
        case .detach(let networkID, let port): try detach(networkID, port)
        case .createNetwork(let network, let mac): try createNetwork(network, mac)
        case .closeTunnel(let id): try closeTunnel(id)
        case .openTunnel(let network, let tunnel): try openTunnel(network, tunnel)
        case .setMTU(let network): try setMTU(network)
        case .setPublicTunnel(let network, let tunnel): try setPublicTunnel(network, tunnel)
        case .setForwarding(let id, let changes): try setForwarding(id, changes)
        case .closeUplink(let id): try closeUplink(id)
        case .openUplink(let network, let uplink, let mac): try openUplink(network, uplink, mac: mac)
        case .addHostRoute(let id, let subnet): try setHostRoutes(id, [subnet])
        case .removeHostRoute(let network): try removeHostRoute(network)
        case .setHostGateway(let address, let isPresent):
            try startedHost().netlink.setRoute(.hostGateway(address), isPresent: isPresent)
            if isPresent { observed.hostGateways.insert(address) } else { observed.hostGateways.remove(address) }
        case .setGateway(let id, let table): try setGateway(id, table)
        case .setLinkForwarding(let links, let isOn): try setLinkForwarding(links, isOn: isOn)
        case .createSandbox(let sandbox): try createSandbox(sandbox)
        case .attach(let attachment): try attach(attachment)
        case .setDefaultRoute(let id, let gateway): try setDefaultRoute(id, gateway)
        case .setReturnPath(let id, let path): try setReturnPath(id, path)
        case .addVirtualIP(let id, let address): try setVirtualIP(id, address, isPresent: true)
        case .removeVirtualIP(let id, let address): try setVirtualIP(id, address, isPresent: false)
        case .setBalancer(let id, let table): try setBalancer(id, table)
        case .reservePort(let key):
            try KernelIPv6.check(key, observed.ipv6.host)
            reservations[key] = try inHost { () throws(SwarmError) in try PortReservation(key) }
            observed.reservedPorts.insert(key)
        case .releasePort(let key):
            ipv6.release(key, &observed.ipv6)
            reservations[key] = nil
            observed.reservedPorts.remove(key)
        case .setHostRuleset(let ruleset): try setHostRuleset(ruleset)
        case .removeNetwork(let id): removeNetwork(id)
        case .removeVLAN(let link):
            try startedHost().netlink.deleteLink(link)
            observed.vlans.remove(link)
        }
    }

    func startedHost() throws(SwarmError) -> NamespaceHandles {
        guard let host else { throw SwarmError(.failedPrecondition, "the network adapter is not started") }
        return host
    }

    func handles(_ networkID: String) throws(SwarmError) -> NamespaceHandles {
        guard let handles = networkHandles[networkID] else {
            throw SwarmError(.notFound, "network \(networkID) has no namespace on this node")
        }
        return handles
    }

    // MARK: - Networks

    private func createNetwork(_ network: DesiredNetwork, _ mac: MACAddress) throws(SwarmError) {
        let path = networkPath(network.id)
        if networkHandles[network.id] == nil {
            nftables.close(path)
            policy.forget(network.id)
            egress.forget(network.id)
            removeNetworkNamespace(path)
            networkHandles[network.id] = try createNetworkNamespace(path) { () throws(SwarmError) in
                try Self.writeNetworkSysctls()
                try IPv6Namespace.disableInNewNetwork()
                return try NamespaceHandles(networkID: network.id)
            }
            newNamespaces.insert(path)
        }
        let socket = try handles(network.id).netlink
        try socket.setUp(1, "bring up the loopback interface of network \(network.name)")
        let gateway = IPv4Subnet(network.gateway, prefixLength: network.subnet.prefixLength)
        try socket.createBridge(Names.bridge, mac: mac, mtu: network.mtu)
        let index = try socket.index(of: Names.bridge)
        for stale in try socket.addresses() where stale.index == index && stale.subnet != gateway {
            try socket.setAddress(stale.subnet, index, isPresent: false)
        }
        try socket.setAddress(gateway, index, isPresent: true)
        var found = observed.networks[network.id] ?? ObservedNetwork()
        (found.gateway, found.mac) = (gateway, mac)
        // Links that were there before may have another size.
        if observed.networks[network.id] == nil { found.mtu = network.mtu }
        observed.networks[network.id] = found
    }

    /// In a network's namespace.
    static func writeNetworkSysctls() throws(SwarmError) {
        for (name, value) in networkSysctls { try Sysctl.write(name, value, isRequired: false) }
    }

    /// The bridge passes frames through the ip hooks, answers only what it must, and never redirects.
    private static let networkSysctls: [(String, String)] = [
        ("net.ipv4.ip_forward", "1"), ("net.ipv4.conf.all.rp_filter", "0"), ("net.ipv4.conf.default.rp_filter", "0"),
        ("net.ipv4.conf.all.send_redirects", "0"), ("net.ipv4.conf.default.send_redirects", "0"),
        // The bridge has another hardware address when the node has another one: containers must hear of it.
        ("net.ipv4.conf.all.arp_notify", "1"),
        ("net.bridge.bridge-nf-call-iptables", "1"),
        ("net.bridge.bridge-nf-call-arptables", "0"),
        ("net.netfilter.nf_conntrack_tcp_be_liberal", "1"),
        // A SYN that nobody answers is remembered with the task it was sent to, by default for two minutes: a client
        // port used again meanwhile would be led to a task that may be dead. One second is the first retransmission,
        // which is then balanced anew.
        ("net.netfilter.nf_conntrack_tcp_timeout_syn_sent", "1"),
    ]

    private func removeNetwork(_ id: String) {
        // A dying namespace holds its VXLAN identifier for a while: give it back now, or the network could not return.
        if observed.networks[id]?.tunnel != nil { try? networkHandles[id]?.netlink.deleteLink(Names.tunnel) }
        if observed.networks[id]?.publicTunnel != nil {
            try? networkHandles[id]?.netlink.deleteLink(Names.publicTunnel)
        }
        networkHandles[id] = nil
        nftables.close(networkPath(id))
        portLinks = portLinks.filter { $0.value.networkID != id }
        (departing[id], redirectRules[id]) = (nil, nil)
        // The host's end of the door dies with the namespace, but only some milliseconds later: remove its
        // name now.
        try? closeUplink(id)
        removeNetworkNamespace(networkPath(id))
        observed.networks[id] = nil
    }

    private func setVirtualIP(_ id: String, _ address: IPv4Address, isPresent: Bool) throws(SwarmError) {
        let socket = try handles(id).netlink
        let index = try socket.index(of: Names.bridge)
        try socket.setRoute(
            .init(
                destination: IPv4Subnet(address, prefixLength: 32), table: 255, type: RouteType.local, gateway: nil,
                index: index), isPresent: isPresent)
        if isPresent {
            observed.networks[id]?.virtualIPs.insert(address)
        } else {
            observed.networks[id]?.virtualIPs.remove(address)
        }
    }

    // MARK: - Rules

    private func setBalancer(_ id: String, _ table: BalancerTable) throws(SwarmError) {
        let old = observed.networks[id]?.balancer
        observed.networks[id]?.balancer = nil
        try load(old.flatMap { table.transactions(from: $0) }, or: table.replacement(), in: networkPath(id))
        observed.networks[id]?.balancer = table
        if let old { forget(id, table.departed(since: old), table.awakened(since: old)) }
    }

    private func setGateway(_ id: String, _ table: GatewayTable) throws(SwarmError) {
        let old = observed.networks[id]?.gatewayTable
        observed.networks[id]?.gatewayTable = nil
        try load(old.map { table.transactions(from: $0) }, or: table.replacement(), in: networkPath(id))
        observed.networks[id]?.gatewayTable = table
        if old != nil || !table.ports.isEmpty { forgetPublished(id, old, table) }
        guard old == nil, !table.ingressRules.isEmpty else { return }
        // Published ports must also work on a kernel without the bridge family.
        do throws(SwarmError) { try nftables.run(IngressFilter.bridgeTable.creation, in: networkPath(id)) } catch {
            logger.warning(
                "tasks with raw sockets can bypass the ingress filter: use a kernel with CONFIG_NF_TABLES_BRIDGE",
                metadata: ["error": "\(error)"])
        }
    }

    /// Tries the small steps; when the kernel disagrees about what is there, replaces everything.
    private func load(
        _ steps: [String]?, or replacement: @autoclosure () -> WholeTable, in namespace: String?
    ) throws(SwarmError) {
        if let steps {
            do throws(SwarmError) {
                for step in steps { try nftables.run(step, in: namespace) }
                return
            } catch {
                logger.warning(
                    "failed to update the nftables rules in place; reloading them", metadata: ["error": "\(error)"])
            }
        }
        if let namespace, newNamespaces.contains(namespace) {
            try nftables.run(replacement().creation, in: namespace)
        } else {
            try nftables.replace(replacement(), in: namespace)
        }
    }

    private func setHostRuleset(_ ruleset: HostRuleset) throws(SwarmError) {
        var usable = ruleset
        usable.ports = ruleset.ports.filter { ruleset.sockets(of: $0.key).allSatisfy { reservations[$0] != nil } }
        let (old, prefix) = (observed.hostRuleset, configuration.namePrefix)
        observed.hostRuleset = nil
        try load(
            old.map { usable.transactions(from: $0, prefix: prefix) }, or: usable.replacement(prefix: prefix),
            in: configuration.hostNamespace)
        // A port that could not be reserved keeps the plan unfulfilled, so the next beat tries again.
        observed.hostRuleset = usable
        forgetPublished(old, usable)
        guard firewall.isOpen != !usable.uplinks.isEmpty else { return }
        for change in firewall.update(isOpen: !usable.uplinks.isEmpty) { logger.info("\(change)") }
    }

    private func setLinkForwarding(_ names: [String], isOn: Bool) throws(SwarmError) {
        guard !isOn || observed.hostRuleset != nil else {
            throw SwarmError(.failedPrecondition, "forwarding stays off until the rules that restrict it are loaded")
        }
        try inHost { () throws(SwarmError) in
            for name in names { try self.linkForwarding.set(name, isOn: isOn) }
        }
        for index in observed.host.links.indices where names.contains(observed.host.links[index].name) {
            observed.host.links[index].isForwarding = isOn
        }
    }
}
