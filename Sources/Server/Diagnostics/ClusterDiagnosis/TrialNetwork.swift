package import LoadBalancer
import NameService
package import Overlay
import Reports
package import SwarmCore
package import SwarmNode

/// The network of `doctor`'s container: an overlay that no other node has, with one service and its published port.
///
/// It is stored nowhere, so the next daemon removes it. It gives way to any network or port of a user.
package struct TrialNetwork: Sendable, Equatable {
    /// Names the network, the container and the service.
    package static let id = PublishedPort.trialService
    /// Neither the kernel, the managers nor standalone containers choose these by default.
    private static let ports: ClosedRange<UInt16> = 61_000...65_535
    /// No real machine has these addresses (RFC 5737, RFC 2544).
    private static let subnets = ["198.51.100.248/29", "203.0.113.248/29", "192.0.2.248/29", "198.18.255.248/29"]

    private let network: DesiredNetwork
    private let published: PublishedPort

    package var port: UInt16 { published.publishedPort }
    package var portKey: PublishedPort.Key { published.key }

    /// Only the node itself, which has `address`, and its containers may call the port.
    /// Returns nil if it finds no room beside `desired` and the host's `routes`.
    package init?(
        beside desired: DesiredNetworking, routes: [IPv4Subnet], address: IPv4Address?, targetPort: UInt16,
        using generator: inout some RandomNumberGenerator
    ) {
        let taken = desired.networks.values.map(\.subnet) + routes
        let candidates = Self.subnets.compactMap { IPv4Subnet($0) }
        guard let subnet = candidates.first(where: { !taken.contains(where: $0.overlaps) }) else { return nil }
        let task = subnet.network.advanced(by: 3)
        network = DesiredNetwork(
            id: Self.id, name: Self.id, subnet: subnet, gateway: subnet.network.advanced(by: 1),
            mtu: DesiredNetwork.bridgeMTUMax - DesiredTunnel.overhead,
            vni: UInt32.random(in: 1 << 23..<1 << 24, using: &generator), isInternal: false, isIngress: false,
            nodeAddress: nil,
            services: [VirtualService(id: Self.id, virtualIP: subnet.network.advanced(by: 2), backends: [task])])
        var published = PublishedPort(
            transport: .tcp, publishedPort: UInt16.random(in: Self.ports, using: &generator), targetPort: targetPort,
            mode: .host, backends: [task])
        let own = [IPv4Address(127 << 24 | 1), address].compactMap(\.self).map { IPv4Subnet($0, prefixLength: 32) }
        published.policy.serviceID = Self.id
        published.policy.clients = (own + [LinkAlias.realSubnet]).map { .v4($0) }
        published.isIPv4Only = true
        self.published = published
        guard fits(desired) else { return nil }
    }

    package func fits(_ desired: DesiredNetworking) -> Bool {
        !desired.networks.values.contains { $0.subnet.overlaps(network.subnet) || $0.vni == network.vni }
            && !desired.publishedPorts.contains { $0.key.onAllAddresses == published.key }
            && desired.daemonPorts.refusal(of: published.key) == nil
    }

    package func merged(
        into desired: DesiredNetworking, _ view: NameSpaceView
    ) -> (DesiredNetworking, NameSpaceView) {
        guard fits(desired) else { return (desired, view) }
        var (all, names) = (desired, view)
        let task = network.subnet.network.advanced(by: 3)
        let interface = DesiredInterface(
            networkID: Self.id, address: task, prefixLength: network.subnet.prefixLength,
            mac: MACAddress(derivedFrom: task))
        all.networks[Self.id] = network
        all.sandboxes[Self.id] = DesiredSandbox(id: Self.id, interfaces: [interface], defaultNetwork: Self.id)
        all.publishedPorts.append(published)
        let endpoint = EndpointRecord(address: task, taskName: "task", containerName: "task", containerID: Self.id)
        let service = ServiceRecord(
            name: Self.id, virtualIP: network.subnet.network.advanced(by: 2), endpoints: [endpoint])
        names.directory.networks[Self.id] = NetworkZone(id: Self.id, name: Self.id, services: [service])
        names.scopes[Self.id] = ResolverScope(networks: [Self.id], forwardsUpstream: false)
        return (all, names)
    }
}
