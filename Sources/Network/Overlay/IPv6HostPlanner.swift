import LoadBalancer
import SwarmCore

/// Plans how IPv6 clients reach published ports, and the host's forwarding.
///
/// It runs after the plan of ``IPv6LinkPlanner`` was carried out, and uses only the uplinks and translators that work.
package struct IPv6HostPlanner {
    package private(set) var operations: [IPv6Operation] = []

    private let observed: ObservedNetworking
    private var ruleset: IPv6HostRuleset = IPv6HostRuleset()
    private var relays: [PublishedPort.Key: HostRuleset.Target] = [:]
    /// The uplinks that carry IPv6, and those that translate it, by the IPv4 address of the network's end.
    private var connected: Set<IPv4Address> = []
    private var translating: Set<IPv4Address> = []

    package init(_ desired: DesiredNetworking, from observed: ObservedNetworking) {
        self.observed = observed
        let host: IPv6Host = observed.ipv6.host
        guard host.isSupported else { return }
        if host.isEnabled {
            findUplinks(desired)
            // Setting all.forwarding changes the whole host, so only a dual-stack network justifies it.
            if !host.hasLinkForwarding, host.forwarding != .theirs, connected.isEmpty { translating = [] }
            for port in desired.publishedPorts {
                for key in observed.hostRuleset?.sockets(of: port.key) ?? [port.key] { place(port, at: key) }
            }
        }
        planForwarding(isNeeded: !connected.isEmpty || !translating.isEmpty)
        if relays != observed.ipv6.relays { operations.append(.setRelays(relays)) }
    }

    private mutating func findUplinks(_ desired: DesiredNetworking) {
        for (id, network) in desired.networks.sorted(by: { $0.key < $1.key }) {
            if let subnet = network.ipv6?.ipv6 { ruleset.subnets.append(subnet) }
            guard let uplink = observed.networks[id]?.uplink?.uplink else { continue }
            if observed.ipv6.translators.contains(id) { translating.insert(uplink.networkAddress) }
            guard let found = observed.ipv6.uplinks[id], found.isConnected == true else { continue }
            connected.insert(uplink.networkAddress)
            ruleset.uplinks.append(uplink.networkAddress6)
            ruleset.routedSubnets += found.routes
        }
    }

    private mutating func place(_ port: PublishedPort, at key: PublishedPort.Key) {
        guard key.address == nil, observed.reservedPorts.contains(key) else { return }
        let hasTasks: Bool = !port.backends.isEmpty || port.policy.canary?.backends.isEmpty == false
        if hasTasks, !port.isIPv4Only, let target = observed.hostRuleset?.ports[port.key] {
            if port.isDualStack, connected.contains(target.address) {
                ruleset.ports[key] = .init(address: Uplink.ipv6Address(for: target.address), port: target.port)
            } else if translating.contains(target.address) {
                ruleset.ports[key] = .init(address: IPv6Translator.address(for: target.address), port: target.port)
            } else if key.transport != .sctp {
                relays[key] = target
                return
            }
        }
        // The host's firewall might drop a client that is not forwarded, and a reserved UDP port is silent.
        if key.boundIPv6Address == nil, ruleset.ports[key] == nil { ruleset.closedPorts.insert(key.onAllAddresses) }
    }

    /// Forwarding is switched off before the rule that restricts it goes, and on after that rule has come.
    private mutating func planForwarding(isNeeded: Bool) {
        let host: IPv6Host = observed.ipv6.host
        let links: [ObservedHost.Link] = host.links.filter {
            !$0.isForwardingForOthers && RuleText.isLiteral(linkName: $0.name)
        }
        ruleset.isForwarding = isNeeded
        var (before, after): ([IPv6Operation], [IPv6Operation]) = ([], [])
        if !isNeeded {
            let active: [String] = links.filter(\.isForwarding).map(\.name)
            if !active.isEmpty { before.append(.setLinkForwarding(active, isOn: false)) }
            if host.forwarding == .ours { before.append(.setHostForwarding(isOn: false)) }
        } else if host.forwarding != .theirs {
            ruleset.bridges = links.filter(\.isBridge).map(\.name)
            if host.hasLinkForwarding, host.forwarding == .off {
                ruleset.restriction = .links(links.map(\.name))
                let inactive: [String] = links.filter { !$0.isForwarding }.map(\.name)
                if !inactive.isEmpty { after.append(.setLinkForwarding(inactive, isOn: true)) }
            } else {
                ruleset.restriction = .allLinks
                if host.forwarding == .off { after.append(.setHostForwarding(isOn: true)) }
            }
        }
        operations += before + (ruleset == observed.ipv6.ruleset ? [] : [.setRuleset(ruleset)]) + after
    }
}
