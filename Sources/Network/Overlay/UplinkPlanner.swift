import LoadBalancer
import SwarmCore

/// Decides how each network is connected to the host.
struct UplinkPlanner {
    struct Connection {
        var network: DesiredNetwork
        var uplink: Uplink
        /// The host has a route to the subnet and sees containers' own addresses, as with Docker's bridges. Otherwise
        /// the network's namespace translates them.
        var isRouted: Bool
        /// The host still has a route to the subnet that it must lose.
        var hasStaleRoute: Bool
    }

    private let observed: ObservedNetworking
    private var taken: Set<Int>
    private var next: Int
    private(set) var connections: [Connection] = []

    init(_ observed: ObservedNetworking) {
        self.observed = observed
        taken = Set(observed.networks.values.compactMap { $0.uplink?.uplink?.number })
        next = observed.nextUplink
    }

    /// `mac` is the hardware address that the host's end must have; nil accepts any.
    mutating func plan(_ network: DesiredNetwork, mac: MACAddress?, _ plan: inout NetworkPlanner.Plan) {
        let found: ObservedUplink? = observed.networks[network.id]?.uplink
        guard network.isIngress || !network.isInternal else {
            if found != nil { plan.operations.append(.closeUplink(networkID: network.id)) }
            return
        }
        // A repaired uplink keeps its addresses, because the host's tracked connections name them.
        let kept: Uplink? = found?.uplink.flatMap { observed.host.conflicts(with: $0) ? nil : $0 }
        guard let uplink = kept ?? allocate() else {
            plan.refusals[.network(network.id)] =
                "network \(network.name): no address of 169.254.64.0/18 is free for its link to the host; "
                + "remove unused networks, or the host's own routes to that range"
            return
        }
        let subnet: IPv4Subnet = network.subnet.canonical
        var routes: Set<IPv4Subnet> = found?.routes ?? []
        if kept == nil || found?.isWorking != true || (mac != nil && found?.mac != mac) {
            if found != nil {
                plan.operations.append(.closeUplink(networkID: network.id))
                routes = []
            }
            plan.operations.append(.openUplink(network, uplink, mac: mac))
        }
        let isRouted: Bool =
            network.vni == nil && !network.isIngress && !observed.host.conflicts(with: subnet)
            && network.ipv6.map { observed.ipv6.host.conflicts(with: $0.ipv6) } != true
        if isRouted && !routes.contains(subnet) { plan.operations.append(.addHostRoute(networkID: network.id, subnet)) }
        connections.append(
            Connection(
                network: network, uplink: uplink, isRouted: isRouted,
                hasStaleRoute: !isRouted && routes.contains(subnet)))
    }

    /// Numbers count up and wrap around, because the name of a deleted link stays taken for a moment.
    private mutating func allocate() -> Uplink? {
        for _ in 0..<Uplink.countMax {
            let uplink: Uplink = Uplink(number: next % Uplink.countMax)
            next += 1
            if !observed.host.conflicts(with: uplink), taken.insert(uplink.number).inserted { return uplink }
        }
        return nil
    }
}
