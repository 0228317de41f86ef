package import LoadBalancer

/// One step towards the desired IPv6 state. Each can be repeated.
package enum IPv6Operation: Sendable, Equatable {
    case setNetwork(id: String, IPv6Network)
    case setUplink(networkID: String, Uplink, IPv6Uplink)
    case installTranslator(networkID: String, Uplink)
    case setSandbox(id: String, IPv6Sandbox)
    case setRuleset(IPv6HostRuleset)
    /// Sets `force_forwarding` on links of the host.
    case setLinkForwarding([String], isOn: Bool)
    /// Sets `net.ipv6.conf.all.forwarding`, and keeps the host's links accepting router advertisements.
    case setHostForwarding(isOn: Bool)
    case setRelays([PublishedPort.Key: HostRuleset.Target])

    /// What was done, for the log of repairs.
    package var summary: String {
        switch self {
        case .setNetwork(let id, _): "set the IPv6 addresses and neighbours of network \(id)"
        case .setUplink(let id, _, _): "configured IPv6 on the link between network \(id) and the host"
        case .installTranslator(let id, _): "installed the IPv6 translator of network \(id)"
        case .setSandbox(let id, _): "set the IPv6 addresses of container \(id)"
        case .setRuleset: "loaded the IPv6 rules of the host"
        case .setLinkForwarding(let links, let isOn):
            "\(isOn ? "enabled" : "disabled") IPv6 forwarding on \(links.joined(separator: ", "))"
        case .setHostForwarding(let isOn): "\(isOn ? "enabled" : "disabled") IPv6 forwarding on the host"
        case .setRelays(let ports): "relays IPv6 clients of \(ports.count) ports"
        }
    }
}
