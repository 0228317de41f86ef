package import LoadBalancer
package import Overlay
package import SwarmCore

/// Sums the conntrack entries of one network on one node by their two ends.
///
/// Both nodes of a connection track it, so it counts where its client runs. One from outside counts where its server
/// runs.
package struct FlowTally: Sendable {
    package let network: DesiredNetwork
    private var containers: [IPv4Address: String] = [:]
    private var rows: [[NodeTraffic.End]: NodeTraffic.Connections] = [:]

    /// One for each network that has a namespace and a container on this node.
    package static func all(of desired: DesiredNetworking) -> [FlowTally] {
        var tallies = desired.networks.filter { $0.value.parent == nil }.mapValues { FlowTally(network: $0) }
        for sandbox in desired.sandboxes.values {
            for interface in sandbox.interfaces {
                tallies[interface.networkID]?.containers[interface.address] = sandbox.id
            }
        }
        return tallies.values.filter { !$0.containers.isEmpty }
    }

    private init(network: DesiredNetwork) { self.network = network }

    package var connections: [NodeTraffic.Connections] { Array(rows.values) }

    /// `target` is the address that the client asked for, and `server` and `port` are where the balancer sent it.
    package mutating func add(
        client: IPv4Address, target: IPv4Address, server: IPv4Address, port: UInt16, _ transport: TransportProtocol,
        isClosed: Bool
    ) {
        let (from, to): (NodeTraffic.End, NodeTraffic.End)
        if let id = containers[client] {
            from = .container(id: id)
            let remote: NodeTraffic.End = isMember(target) ? .address(target, network: network.id) : .outside
            to = containers[target].map { .container(id: $0) } ?? remote
        } else if !isMember(client), let id = containers[server] {
            (from, to) = (.outside, .container(id: id))
        } else {
            return
        }
        guard rows.count < NodeTraffic.maximumRows || rows[[from, to]] != nil else { return }
        var row = rows.removeValue(forKey: [from, to]) ?? NodeTraffic.Connections(from: from, to: to)
        row.ports.addPorts(["\(port)/\(transport.rawValue)"])
        row.recent += 1
        if !isClosed { row.open += 1 }
        rows[[from, to]] = row
    }

    /// Clients from outside may be masqueraded as the gateway or as the node.
    private func isMember(_ address: IPv4Address) -> Bool {
        network.subnet.contains(address) && address != network.gateway && address != network.nodeAddress
    }
}
