import SwarmCore

/// How networks reach across nodes.
extension NetworkPlanner {
    /// What every IPv4 host must take (RFC 791).
    package static let smallestMTU = 576
    /// Of the underlay, when the data-path address is on no link, or on the loopback link.
    static let defaultMTU = 1500

    /// By network: the addresses of this node's containers.
    static func members(_ desired: DesiredNetworking) -> [String: Set<IPv4Address>] {
        var members: [String: Set<IPv4Address>] = [:]
        for interface in desired.sandboxes.values.flatMap(\.interfaces) {
            members[interface.networkID, default: []].insert(interface.address)
        }
        return members
    }

    /// What tells this node's door into a network from those of others.
    static func doorNumber(_ network: DesiredNetwork, _ tunnel: DesiredTunnel?) -> IPv4Address? {
        tunnel?.address ?? network.nodeAddress
    }

    static func planTunnel(
        _ network: DesiredNetwork, _ tunnel: DesiredTunnel?, _ observed: ObservedNetworking, _ plan: inout Plan
    ) {
        let found = observed.networks[network.id]?.tunnel
        let wanted = wantedTunnel(network, tunnel, observed)
        if found != wanted {
            if found != nil { plan.operations.append(.closeTunnel(networkID: network.id)) }
            if let wanted { plan.operations.append(.openTunnel(network, wanted)) }
        }
        guard observed.networks[network.id]?.publicTunnel != wantedPublicTunnel(network) else { return }
        plan.operations.append(.setPublicTunnel(network, wantedPublicTunnel(network)))
    }

    private static func wantedPublicTunnel(_ network: DesiredNetwork) -> ObservedTunnel? {
        guard let vni = network.vni, network.publicLinks != nil else { return nil }
        return ObservedTunnel(vni: vni, port: EncryptedTunnel.port, address: nil, isBridged: true)
    }

    /// Behind NAT no link has the data-path address, and the kernel chooses the source address by route.
    private static func wantedTunnel(
        _ network: DesiredNetwork, _ tunnel: DesiredTunnel?, _ observed: ObservedNetworking
    ) -> ObservedTunnel? {
        guard let vni = network.vni, let tunnel else { return nil }
        if network.isEncrypted {
            return ObservedTunnel(vni: vni, port: EncryptedTunnel.port, address: nil, isBridged: true)
        }
        let source = observed.linkMTUs[tunnel.address] == nil ? nil : tunnel.address
        return ObservedTunnel(vni: vni, port: tunnel.port, address: source, isBridged: true)
    }

    /// The entries that outlive this plan's changes to the device itself.
    static func kept(
        _ network: DesiredNetwork, _ tunnel: DesiredTunnel?, _ observed: ObservedNetworking
    ) -> ForwardingTable {
        guard let found = observed.networks[network.id] else { return ForwardingTable() }
        var table = found.forwarding
        if found.tunnel != wantedTunnel(network, tunnel, observed) { table.clear(publicDevice: false) }
        if found.publicTunnel != wantedPublicTunnel(network) { table.clear(publicDevice: true) }
        return table
    }

    /// - Parameter members: what runs here is never sought elsewhere, whatever others still believe.
    static func forwarding(
        _ network: DesiredNetwork, _ members: Set<IPv4Address>, _ tunnel: DesiredTunnel?
    ) -> ForwardingTable {
        guard network.vni != nil, let tunnel else { return ForwardingTable() }
        let remotes = network.remotes.nodesByAddress.filter { !members.contains($0.key) && $0.value != tunnel.address }
        var table = ForwardingTable(
            remotes: remotes, doors: network.isIngress ? tunnel.peers.subtracting([tunnel.address]) : [])
        if network.encryptsPublicLinks { table.encrypt(where: tunnel.isPublic) }
        return table
    }

    /// Ways must exist before a balancer uses them, and go when none does any more; but an address that is now here
    /// loses its old way at once.
    static func forwardingSteps(
        _ network: DesiredNetwork, _ members: Set<IPv4Address>, _ tunnel: DesiredTunnel?,
        _ observed: ObservedNetworking, since applied: AppliedNetwork?
    ) -> (early: [ForwardingChange], late: [ForwardingChange]) {
        let found = observed.networks[network.id]
        let keepsDevice =
            found?.tunnel == wantedTunnel(network, tunnel, observed)
            && found?.publicTunnel == wantedPublicTunnel(network)
        let (old, wanted) =
            (keepsDevice ? applied : nil)?.forwardingTables(for: network, members: members, tunnel: tunnel)
            ?? (kept(network, tunnel, observed), forwarding(network, members, tunnel))
        guard wanted != old else { return ([], []) }
        let removals = wanted.removals(from: old)
        let early = removals.filter { $0.concerns(members) } + wanted.additions(to: old)
        return (early, removals.filter { !$0.concerns(members) })
    }

    /// Links that are made in this plan get the right size at once; this is for those that were there.
    static func planMTU(
        _ network: DesiredNetwork, _ desired: DesiredNetworking, _ observed: ObservedNetworking, _ plan: inout Plan
    ) {
        guard let found = observed.networks[network.id] else { return }
        let isSandboxRight = found.ports.allSatisfy { port in
            (observed.sandboxes[port.sandboxID]?.mtus[port.index]).map { $0 == network.mtu } ?? true
        }
        if found.mtu != network.mtu || !isSandboxRight { plan.operations.append(.setMTU(network)) }
    }
}

extension ForwardingChange {
    /// Whether an entry of one of these addresses goes.
    fileprivate func concerns(_ members: Set<IPv4Address>) -> Bool {
        switch self {
        case .removeNeighbour(let address): members.contains(address)
        case .removeBridged(let mac), .removeTunnel(let mac), .removePublicBridged(let mac),
            .removePublicTunnel(let mac):
            members.contains(IPv4Address(UInt32(truncatingIfNeeded: mac.value)))
                && mac == MACAddress(derivedFrom: IPv4Address(UInt32(truncatingIfNeeded: mac.value)))
        case .setTunnel, .setBridged, .setNeighbour, .setPublicTunnel, .setPublicBridged: false
        }
    }
}
