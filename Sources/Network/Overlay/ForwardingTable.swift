import LoadBalancer
package import SwarmCore

/// What one network's namespace knows of tasks on other nodes. Nothing is learned and nothing flooded: what is not in
/// here is not reached.
package struct ForwardingTable: Sendable, Equatable {
    /// Where frames for an address go: its node's data-path address. Held by the VXLAN device.
    package var tunnels: [MACAddress: IPv4Address] = [:]
    /// The addresses that the bridge seeks behind the VXLAN device.
    package var bridged: Set<MACAddress> = []
    /// What the VXLAN device answers to ARP.
    package var neighbours: [IPv4Address: MACAddress] = [:]
    /// As ``tunnels`` and ``bridged``, of the encrypted device for public links. The other one answers ARP for both.
    package var publicTunnels: [MACAddress: IPv4Address] = [:]
    package var publicBridged: Set<MACAddress> = []

    package init() {}

    /// - Parameter remotes: tasks by their address on this network, with their nodes' data-path addresses.
    /// - Parameter doors: data-path addresses of nodes that reach into this network.
    package init(remotes: [IPv4Address: IPv4Address], doors: Set<IPv4Address> = []) {
        tunnels.reserveCapacity(remotes.count + doors.count)
        neighbours.reserveCapacity(remotes.count)
        for (address, node) in remotes {
            let mac = MACAddress(derivedFrom: address)
            tunnels[mac] = node
            neighbours[address] = mac
        }
        for node in doors { tunnels[MACAddress(doorOf: node)] = node }
        bridged = Set(tunnels.keys)
    }

    /// Moves the entries of these nodes to the device for public links.
    mutating func encrypt(where isPublic: (IPv4Address) -> Bool) {
        let nodes: Set<IPv4Address> = Set(tunnels.values).filter(isPublic)
        publicTunnels = tunnels.filter { nodes.contains($0.value) }
        tunnels = tunnels.filter { !nodes.contains($0.value) }
        (bridged, publicBridged) = (Set(tunnels.keys), Set(publicTunnels.keys))
    }

    /// Drops the entries that end with a device.
    package mutating func clear(publicDevice: Bool) {
        if publicDevice {
            (publicTunnels, publicBridged) = ([:], [])
        } else {
            (tunnels, bridged, neighbours) = ([:], [], [:])
        }
    }
}

/// One entry of a network's forwarding table that comes, changes or goes.
package enum ForwardingChange: Sendable, Equatable {
    case setTunnel(MACAddress, IPv4Address), setBridged(MACAddress), setNeighbour(IPv4Address, MACAddress)
    case removeNeighbour(IPv4Address), removeBridged(MACAddress), removeTunnel(MACAddress)
    case setPublicTunnel(MACAddress, IPv4Address), setPublicBridged(MACAddress)
    case removePublicBridged(MACAddress), removePublicTunnel(MACAddress)

    package var isOfPublicDevice: Bool {
        switch self {
        case .setPublicTunnel, .setPublicBridged, .removePublicBridged, .removePublicTunnel: true
        case .setTunnel, .setBridged, .setNeighbour, .removeNeighbour, .removeBridged, .removeTunnel: false
        }
    }
}

extension ForwardingTable {
    /// The entries that are new or different in this table, so ordered that an address is only answered for when the
    /// way to it exists.
    package func additions(to old: ForwardingTable) -> [ForwardingChange] {
        guard self != old else { return [] }
        let tunnels = self.tunnels.filter { old.tunnels[$0.key] != $0.value }.sorted { $0.key < $1.key }
        let bridged = self.bridged.subtracting(old.bridged).sorted()
        let neighbours = self.neighbours.filter { old.neighbours[$0.key] != $0.value }.sorted { $0.key < $1.key }
        var changes: [ForwardingChange] = tunnels.map { .setTunnel($0.key, $0.value) } + bridged.map { .setBridged($0) }
        changes += publicTunnels.filter { old.publicTunnels[$0.key] != $0.value }.sorted { $0.key < $1.key }
            .map { .setPublicTunnel($0.key, $0.value) }
        changes += publicBridged.subtracting(old.publicBridged).sorted().map { .setPublicBridged($0) }
        return changes + neighbours.map { .setNeighbour($0.key, $0.value) }
    }

    /// The entries of `old` that this table no longer has, in the opposite order.
    package func removals(from old: ForwardingTable) -> [ForwardingChange] {
        guard self != old else { return [] }
        let neighbours = old.neighbours.keys.filter { self.neighbours[$0] == nil }.sorted()
        let bridged = old.bridged.subtracting(self.bridged).sorted()
        let tunnels = old.tunnels.keys.filter { self.tunnels[$0] == nil }.sorted()
        var changes: [ForwardingChange] = neighbours.map { .removeNeighbour($0) } + bridged.map { .removeBridged($0) }
        changes += old.publicBridged.subtracting(publicBridged).sorted().map { .removePublicBridged($0) }
        changes += old.publicTunnels.keys.filter { publicTunnels[$0] == nil }.sorted().map { .removePublicTunnel($0) }
        return changes + tunnels.map { .removeTunnel($0) }
    }

    package mutating func apply(_ change: ForwardingChange) {
        switch change {
        case .setTunnel(let mac, let node): tunnels[mac] = node
        // A bridge has one entry for an address, which moves between its ports in one step.
        case .setBridged(let mac):
            bridged.insert(mac)
            publicBridged.remove(mac)
        case .setPublicBridged(let mac):
            publicBridged.insert(mac)
            bridged.remove(mac)
        case .setPublicTunnel(let mac, let node): publicTunnels[mac] = node
        case .removePublicBridged(let mac): publicBridged.remove(mac)
        case .removePublicTunnel(let mac): publicTunnels[mac] = nil
        case .setNeighbour(let address, let mac): neighbours[address] = mac
        case .removeNeighbour(let address): neighbours[address] = nil
        case .removeBridged(let mac): bridged.remove(mac)
        case .removeTunnel(let mac): tunnels[mac] = nil
        }
    }
}
