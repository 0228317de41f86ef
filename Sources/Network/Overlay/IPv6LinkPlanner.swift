import LoadBalancer
import SwarmCore

/// Plans the IPv6 side of networks, uplinks and containers.
///
/// It runs after the IPv4 plan was carried out and mirrors its result, so a failure of IPv6 never affects IPv4.
package struct IPv6LinkPlanner {
    static let smallestMTU: Int = 1280

    package private(set) var operations: [IPv6Operation] = []
    /// By network: why it cannot have IPv6 on this node. Ingress is never refused, and works with IPv4 alone.
    package private(set) var refusals: [String: String] = [:]

    private let desired: DesiredNetworking
    private let observed: ObservedNetworking
    /// The networks that get IPv6.
    private var mappings: [String: IPv6Mapping] = [:]
    /// The addresses of the uplinks that have published ports, if the host can forward IPv6 to them.
    private var publishing: Set<IPv4Address> = []

    package init(_ desired: DesiredNetworking, from observed: ObservedNetworking) {
        (self.desired, self.observed) = (desired, observed)
        let networks: [DesiredNetwork] = desired.networks.values.sorted { $0.id < $1.id }
        for network in networks { admit(network) }
        let canForward: Bool =
            observed.ipv6.host.hasLinkForwarding || observed.ipv6.host.forwarding == .theirs
            || mappings.keys.contains { observed.networks[$0]?.uplink != nil }
        if canForward, let ports = observed.hostRuleset?.ports { publishing = Set(ports.values.lazy.map(\.address)) }
        for network in networks {
            guard let found = observed.networks[network.id] else { continue }
            plan(network, found)
            planUplink(of: network, found)
        }
        guard !mappings.isEmpty else { return }
        let changed: [(String, IPv6Sandbox)] = desired.sandboxes.compactMap { id, sandbox in
            let (wanted, found) = (wanted(for: sandbox), observed.ipv6.sandboxes[id] ?? IPv6Sandbox())
            return wanted.addresses.isEmpty || wanted == found || found.hasDisabledIPv6 ? nil : (id, wanted)
        }
        operations += changed.sorted { $0.0 < $1.0 }.map { .setSandbox(id: $0.0, $0.1) }
    }

    private mutating func admit(_ network: DesiredNetwork) {
        guard let mapping = network.ipv6, let found = observed.networks[network.id] else { return }
        var reason: String?
        if !observed.ipv6.host.isSupported {
            reason = "this node's kernel has no IPv6; boot it without ipv6.disable=1"
        } else if !Self.carriesIPv6(found) {
            reason = "its MTU is \(found.mtu) and IPv6 needs \(Self.smallestMTU); raise the MTU"
        }
        guard let reason else {
            mappings[network.id] = mapping
            return
        }
        guard !network.isIngress else { return }
        refusals[network.id] = "network \(network.name) is dual-stack, but \(reason), or create it without IPv6"
    }

    /// An MTU of 0 means that the links differ, which the next IPv4 plan repairs.
    private static func carriesIPv6(_ network: ObservedNetwork) -> Bool {
        network.mtu == 0 || network.mtu >= smallestMTU
    }

    private mutating func plan(_ network: DesiredNetwork, _ found: ObservedNetwork) {
        var wanted: IPv6Network = IPv6Network()
        if let mapping = mappings[network.id] {
            wanted.addresses = Set(
                found.virtualIPs.lazy.map { IPv6Subnet(mapping.address(for: $0), prefixLength: 128) })
            wanted.addresses.insert(
                IPv6Subnet(mapping.address(for: network.gateway), prefixLength: mapping.ipv6.prefixLength))
            for (address, mac) in found.forwarding.neighbours where mapping.ipv4.contains(address) {
                wanted.neighbours[mapping.address(for: address)] = mac
            }
        }
        guard wanted != observed.ipv6.networks[network.id] ?? IPv6Network() else { return }
        operations.append(.setNetwork(id: network.id, wanted))
    }

    private mutating func planUplink(of network: DesiredNetwork, _ found: ObservedNetwork) {
        guard let link = found.uplink, link.isWorking, let uplink = link.uplink, Self.carriesIPv6(found) else { return }
        let host: IPv6Host = observed.ipv6.host
        let hasTranslator: Bool = observed.ipv6.translators.contains(network.id)
        // A translator stays after its last port has gone, for the connections that are still open.
        let installs: Bool =
            host.isEnabled && !hasTranslator && publishing.contains(uplink.networkAddress)
        var wanted: IPv6Uplink = IPv6Uplink()
        if host.isEnabled, let mapping = mappings[network.id] {
            wanted.isConnected = true
            if link.routes.contains(network.subnet.canonical) { wanted.routes = [mapping.ipv6] }
        }
        if installs { operations.append(.installTranslator(networkID: network.id, uplink)) }
        wanted.hasLoopbackRoute = host.hasLoopback && (wanted.isConnected == true || hasTranslator || installs)
        guard wanted != observed.ipv6.uplinks[network.id] ?? IPv6Uplink() else { return }
        operations.append(.setUplink(networkID: network.id, uplink, wanted))
    }

    private func wanted(for sandbox: DesiredSandbox) -> IPv6Sandbox {
        var wanted: IPv6Sandbox = IPv6Sandbox()
        let isDualStack: Bool = sandbox.interfaces.contains { interface in
            mappings[interface.networkID].map { $0.ipv6 != IPv6Mapping.ingressSubnet } ?? false
        }
        guard isDualStack else { return wanted }
        for (index, interface) in sandbox.interfaces.enumerated() {
            guard let mapping = mappings[interface.networkID], let network = desired.networks[interface.networkID],
                observed.sandboxes[sandbox.id]?.interfaces[index] != nil
            else { continue }
            wanted.addresses[index] = IPv6Subnet(
                mapping.address(for: interface.address), prefixLength: mapping.ipv6.prefixLength)
            // Replies to published ports must leave by the default network. If that has no IPv6, another one serves.
            if network.isIngress || !network.isInternal, wanted.route == nil || network.id == sandbox.defaultNetwork {
                wanted.route = .init(gateway: mapping.address(for: network.gateway), index: index)
            }
        }
        return wanted
    }
}
