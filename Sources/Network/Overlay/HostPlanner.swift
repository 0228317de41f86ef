import LoadBalancer
import SwarmCore

/// Plans the path between the host and its networks: published ports, NAT and forwarding.
struct HostPlanner {
    let desired: DesiredNetworking
    let observed: ObservedNetworking
    let connections: [UplinkPlanner.Connection]

    /// `members` has, by network, the addresses of this node's containers.
    func plan(members: [String: Set<IPv4Address>], _ plan: inout NetworkPlanner.Plan) {
        // Before the ports, which may be bound to these addresses.
        let gateways: Set<IPv4Address> = hostGateways
        plan.operations += gateways.symmetricDifference(observed.hostGateways).sorted().map {
            .setHostGateway($0, isPresent: gateways.contains($0))
        }
        let ports: [PublishedPort] = usablePorts(members, &plan)
        var ruleset: HostRuleset = frame()
        for port in ports {
            guard let limit = AddressLimit(port.policy.addresses) else { continue }
            let sockets: [PublishedPort.Key] = limit.sockets(
                of: port.key, own: observed.host.addresses, hasIPv6: observed.ipv6.host.isEnabled
            ).filter { key in
                // Another node's address is no conflict here. The rules are ready for it, as it may float.
                guard let address = key.address, address.octets.0 != 127 else { return true }
                let host: ObservedHost = observed.host
                return host.addresses.contains(address) || host.localSubnets.contains { $0.contains(address) }
            }
            ruleset.limits[port.key] = .init(ipv4: limit.ipv4, sockets: sockets)
        }
        let wanted: Set<PublishedPort.Key> = Set(ports.flatMap { ruleset.sockets(of: $0.key) })
        // Released first: the same port may now be wanted on another address.
        plan.operations += observed.reservedPorts.subtracting(wanted).sorted().map { .releasePort($0) }
        plan.operations += wanted.subtracting(observed.reservedPorts).sorted().map { .reservePort($0) }

        ruleset.admission = PortAdmission(ports)
        var afterwards: [NetworkOperation] = []
        let ingress: Int? = connections.firstIndex(where: \.network.isIngress)
        let portsByConnection: [Int?: [PublishedPort]] = Dictionary(grouping: ports) {
            $0.mode == .ingress ? ingress : connectionIndex(of: $0)
        }
        let granted = desired.sandboxes.values.filter(\.reachesMetadata).flatMap(\.interfaces)
        let grants = Dictionary(grouping: granted, by: \.networkID)
        for (index, connection) in connections.enumerated() {
            let network: DesiredNetwork = connection.network
            let own: [PublishedPort] = portsByConnection[index] ?? []
            let forwarded: [PublishedPort] = Self.renumbered(own)
            for (port, inner) in zip(own, forwarded) {
                ruleset.ports[port.key] = .init(address: connection.uplink.networkAddress, port: inner.publishedPort)
            }
            var table: GatewayTable = GatewayTable(
                uplink: connection.uplink, translatesEgress: !connection.isRouted,
                nodeAddress: network.isIngress ? network.nodeAddress : nil, forwarded: forwarded)
            if let old = observed.networks[network.id]?.gatewayTable { table.keepSlots(of: old) }
            table.ipv6 = network.ipv6
            table.metadata = MetadataFilter(granted: grants[network.id]?.map(\.mac) ?? [])
            if network.vni == nil, !network.isIngress {
                table.hostPath = HostPath(gateway: network.gateway, isHostAddress: connection.isRouted)
            }
            if network.isIngress { table.ingressRules = IngressFilter.forwardRules }
            if connection.hasStaleRoute { afterwards.append(.removeHostRoute(network)) }
            if table != observed.networks[network.id]?.gatewayTable {
                plan.operations.append(.setGateway(networkID: network.id, table))
            }
        }
        // Forwarding is switched off before the rule that restricts it goes, and on after that rule has come.
        let links: [ObservedHost.Link] = forwardingLinks
        let wasForwarding: Bool =
            observed.hostRuleset?.restrictedLinks.isEmpty == false
            || observed.networks.values.contains { $0.uplink != nil }
        if connections.isEmpty, wasForwarding, !observed.host.isRouter {
            let active: [String] = ownLinks.filter(\.isForwarding).map(\.name)
            if !active.isEmpty { plan.operations.append(.setLinkForwarding(active, isOn: false)) }
        }
        if ruleset != observed.hostRuleset { plan.operations.append(.setHostRuleset(ruleset)) }
        let inactive: [String] = links.filter { !$0.isForwarding }.map(\.name)
        if !inactive.isEmpty { plan.operations.append(.setLinkForwarding(inactive, isOn: true)) }
        plan.operations += afterwards
    }

    /// Never an address of a subnet that the host reaches in another way.
    private var hostGateways: Set<IPv4Address> {
        var gateways: Set<IPv4Address> = Set(connections.filter(\.isRouted).map(\.network.gateway))
        if let bridge = desired.bridgeGateway, !observed.host.conflicts(with: bridge.canonical) {
            gateways.insert(bridge.address)
        }
        return gateways
    }

    /// Clients and replies may arrive on any link. On a router, the administrator decides which links forward.
    private var forwardingLinks: [ObservedHost.Link] {
        guard !connections.isEmpty, !observed.host.isRouter else { return [] }
        return ownLinks
    }

    private var ownLinks: [ObservedHost.Link] {
        observed.host.links.filter { !$0.isForwardingForOthers && RuleText.isLiteral(linkName: $0.name) }
    }

    /// The host's table without its ports.
    private func frame() -> HostRuleset {
        var ruleset: HostRuleset = HostRuleset()
        ruleset.tunnel = desired.clearTunnel
        if let tunnel = desired.tunnel {
            ruleset.tracksTunnel = tunnel.port != observed.statelessPort
            ruleset.hasTunnelAddress = observed.host.addresses.contains(tunnel.address)
        }
        guard !connections.isEmpty else { return ruleset }
        ruleset.uplinks = connections.map(\.uplink.networkAddress)
        ruleset.routedSubnets = connections.filter(\.isRouted).map(\.network.subnet.canonical)
        ruleset.subnets = desired.networks.filter { $0.value.parent == nil }.sorted { $0.key < $1.key }
            .map(\.value.subnet.canonical)
        ruleset.subnets += hostGateways.sorted().map { IPv4Subnet($0, prefixLength: 32) }
        ruleset.restrictedLinks = forwardingLinks.map { .init(name: $0.name, isBridge: $0.isBridge) }
        ruleset.dockerBridges = observed.host.links.filter(\.isDockerBridge).map(\.name)
        return ruleset
    }

    private func usablePorts(_ members: [String: Set<IPv4Address>], _ plan: inout NetworkPlanner.Plan)
        -> [PublishedPort]
    {
        // The kernel passes nothing between a macvlan link and its parent, so such a port would lead nowhere.
        let parented: [DesiredNetwork] = desired.networks.values.filter { $0.parent != nil }
        let unreachable: Set<IPv4Address> = Set(parented.flatMap { members[$0.id] ?? [] })
        var claims: PortClaims = PortClaims([])
        return desired.publishedPorts.filter { port in
            guard port.backends.isEmpty || !unreachable.isSuperset(of: port.backends) else { return false }
            if let refusal = desired.daemonPorts.refusal(of: port.key) {
                plan.refusals[.port(port.key)] = refusal
                return false
            }
            guard !claims.conflicts(with: port.key) else {
                plan.refusals[.port(port.key)] = "port \(port.key) is published twice on this node"
                return false
            }
            claims.insert(port.key)
            return true
        }
    }

    /// Nil for a host-mode port without a task. Its packets reach the host's reserved port, where nothing listens.
    private func connectionIndex(of port: PublishedPort) -> Int? {
        port.backends.first.flatMap { address in connections.firstIndex { $0.network.subnet.contains(address) } }
    }

    /// Gives the ports of one network their numbers on its uplink, which has only one address.
    ///
    /// A port on all addresses keeps its number. One on a single address gets a number that is derived from the
    /// address, so that it rarely changes when other ports come and go.
    static func renumbered(_ ports: [PublishedPort]) -> [PublishedPort] {
        guard ports.contains(where: \.key.isBound) else { return ports }
        var taken: Set<PublishedPort.Key> = Set(ports.lazy.filter { !$0.key.isBound }.map(\.key))
        return ports.map { port in
            let ipv6: IPv4Address? = port.hostAddress6.map { IPv4Address(UInt32(truncatingIfNeeded: ~$0.low)) }
            guard let address = port.hostAddress ?? ipv6 else { return port }
            var inner: PublishedPort = port
            (inner.hostAddress, inner.hostAddress6) = (nil, nil)
            inner.publishedPort &+= UInt16((address.value &* 0x9e37_79b1) >> 16)
            for _ in 0...UInt16.max {
                if inner.publishedPort != 0, taken.insert(inner.key).inserted { break }
                inner.publishedPort &+= 1
            }
            return inner
        }
    }
}
