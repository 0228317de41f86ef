import Glibc
import Logging
import Overlay
import SwarmCore

/// What reaches across nodes.
extension KernelNetwork {
    /// An identifier in use is waited for so often, and so long each time, once: a dying namespace gives it back within
    /// 100 ms, somebody else's device never does.
    private static let tunnelAttempts = 5
    private static let tunnelWaitMicroseconds: UInt32 = 50_000

    /// The device is made in the node's namespace and put into the network's, so that its datagrams use the node's
    /// addresses and routes. That of an encrypted network is made in the ``EncryptedUnderlay`` instead.
    func openTunnel(_ network: DesiredNetwork, _ tunnel: ObservedTunnel) throws(SwarmError) {
        try open(Names.tunnel, of: network, tunnel)
        observed.networks[network.id]?.tunnel = tunnel
        observed.networks[network.id]?.forwarding.clear(publicDevice: false)
    }

    func setPublicTunnel(_ network: DesiredNetwork, _ tunnel: ObservedTunnel?) throws(SwarmError) {
        if observed.networks[network.id]?.publicTunnel != nil {
            try handles(network.id).netlink.deleteLink(Names.publicTunnel)
        }
        observed.networks[network.id]?.publicTunnel = nil
        observed.networks[network.id]?.forwarding.clear(publicDevice: true)
        guard let tunnel else { return }
        try open(Names.publicTunnel, of: network, tunnel)
        observed.networks[network.id]?.publicTunnel = tunnel
    }

    private func open(_ name: String, of network: DesiredNetwork, _ tunnel: ObservedTunnel) throws(SwarmError) {
        let sandbox = try handles(network.id).netlink
        let encrypted = EncryptedUnderlay.path(in: configuration.runDirectory)
        let underlay =
            tunnel.port == EncryptedTunnel.port
            ? try openInNetworkNamespace(encrypted) { () throws(SwarmError) in try NetlinkSocket() }
            : try startedHost().netlink
        try createTunnel(underlay, name, tunnel, network)
        do throws(SwarmError) {
            let index = try sandbox.index(of: name)
            try sandbox.setMaster(index, try sandbox.index(of: Names.bridge))
            try sandbox.stopLearning(index, "disable MAC learning on the tunnel of network \(network.name)")
            try sandbox.setUp(index, "bring up the tunnel of network \(network.name)")
        } catch {
            try? sandbox.deleteLink(name)
            throw error
        }
    }

    private func createTunnel(
        _ host: NetlinkSocket, _ name: String, _ tunnel: ObservedTunnel, _ network: DesiredNetwork
    ) throws(SwarmError) {
        let vni = tunnel.vni
        for attempt in 1...Self.tunnelAttempts {
            do throws(SwarmError) {
                try host.createTunnel(
                    name, vni: vni, tunnel, mtu: network.mtu, namespace: networkPath(network.id))
                contested.remove(vni)
                return
            } catch {
                let mayWait = attempt < Self.tunnelAttempts && !contested.contains(vni)
                guard error.code == .conflict, mayWait else {
                    if error.code == .conflict { contested.insert(vni) }
                    throw error
                }
                _ = usleep(Self.tunnelWaitMicroseconds)
            }
        }
    }

    func closeTunnel(_ id: String) throws(SwarmError) {
        try handles(id).netlink.deleteLink(Names.tunnel)
        observed.networks[id]?.tunnel = nil
        observed.networks[id]?.forwarding.clear(publicDevice: false)
    }

    /// One bad entry keeps none of the others away.
    func setForwarding(_ id: String, _ changes: [ForwardingChange]) throws(SwarmError) {
        let socket = try handles(id).netlink
        let index = try socket.index(of: Names.tunnel)
        var (publicIndex, failure): (Int32?, SwarmError?)
        for change in changes {
            do throws(SwarmError) {
                if change.isOfPublicDevice, publicIndex == nil {
                    publicIndex = try socket.index(of: Names.publicTunnel)
                }
                try socket.change(change, change.isOfPublicDevice ? publicIndex ?? 0 : index)
                observed.networks[id]?.forwarding.apply(change)
            } catch { failure = failure ?? error }
        }
        if let failure { throw failure }
    }

    /// Containers' ends first: what they send must fit what comes after.
    func setMTU(_ network: DesiredNetwork) throws(SwarmError) {
        let ports = observed.networks[network.id]?.ports ?? []
        for port in ports.sorted() where observed.sandboxes[port.sandboxID] != nil {
            let path = namespacePath(of: port.sandboxID)
            let socket = try openInNetworkNamespace(path) { () throws(SwarmError) in try NetlinkSocket() }
            try socket.setMTU(try socket.index(of: "eth\(port.index)"), network.mtu)
            observed.sandboxes[port.sandboxID]?.mtus[port.index] = network.mtu
        }
        let socket = try handles(network.id).netlink
        let links = try socket.links()
        let bridge = links.first { $0.name == Names.bridge }
        for link in links where link.isOurs(bridge) && link.mtu != network.mtu {
            try socket.setMTU(link.index, network.mtu)
        }
        if let uplink = observed.networks[network.id]?.uplink {
            let host = try startedHost().netlink
            try host.setMTU(try host.index(of: uplink.name), network.mtu)
        }
        observed.networks[network.id]?.mtu = network.mtu
    }
}
