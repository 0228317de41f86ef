import LoadBalancer
import SwarmCore

/// Compares what should be with what is, and orders the steps between them.
///
/// Addresses leave before they arrive elsewhere; rules change when everything they name exists; namespaces
/// go last.
package enum NetworkPlanner {
    package struct Plan: Sendable, Equatable {
        package var operations: [NetworkOperation] = []
        /// What cannot be done at all, in words.
        package var refusals: [NetworkOperation.Subject: String] = [:]
    }

    /// - Parameter applied: a desired state that `observed` matches completely. Containers and endpoints that it has in
    ///   the same form are not looked at.
    package static func plan(
        _ desired: DesiredNetworking, from observed: ObservedNetworking, applied: DesiredNetworking? = nil
    ) -> Plan {
        var plan = Plan()
        let usable = usableNetworks(desired, observed, &plan)
        let scope = PlanScope(desired, since: plan.refusals.isEmpty ? applied : nil)
        let networks = usable.filter { $0.parent == nil }
        let members = scope.members(desired, observed)
        removeSandboxes(desired, observed, scope, &plan)
        // A new network may have the subnet of one that goes.
        for id in observed.networks.keys.sorted()
        where desired.networks[id] == nil && observed.networks[id]?.uplink != nil {
            plan.operations.append(.closeUplink(networkID: id))
        }
        var forgetting: [String: [ForwardingChange]] = [:]
        var uplinks = UplinkPlanner(observed)
        for network in networks {
            planNetwork(network, desired.tunnel, observed, &uplinks, &plan)
            let own = members[network.id] ?? []
            let former = AppliedNetwork(network.id, of: applied, scope: scope, observed: observed)
            let steps = forwardingSteps(network, own, desired.tunnel, observed, since: former)
            if !steps.early.isEmpty { plan.operations.append(.setForwarding(networkID: network.id, steps.early)) }
            if !steps.late.isEmpty { forgetting[network.id] = steps.late }
        }
        let known = Dictionary(usable.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
        for id in scope.ids(in: desired.sandboxes) {
            guard let sandbox = desired.sandboxes[id] else { continue }
            var own = Plan()
            planSandbox(sandbox, desired, known, observed, refusals: plan.refusals, &own)
            plan.operations += own.operations
            plan.refusals.merge(own.refusals) { _, new in new }
        }
        for network in networks {
            if scope.isEverything { planMTU(network, desired, observed, &plan) }
            let former = AppliedNetwork(network.id, of: applied, scope: scope, observed: observed)
            planServices(network, members[network.id] ?? [], desired.tunnel, observed, since: former, &plan)
            if let changes = forgetting[network.id] {
                plan.operations.append(.setForwarding(networkID: network.id, changes))
            }
        }
        HostPlanner(desired: desired, observed: observed, connections: uplinks.connections)
            .plan(members: members, &plan)
        for id in observed.networks.keys.sorted() where desired.networks[id] == nil {
            plan.operations.append(.removeNetwork(id))
        }
        let parents = desired.parents.union(desired.networks.values.compactMap { $0.parent?.link })
        for link in observed.vlans.subtracting(parents).sorted() { plan.operations.append(.removeVLAN(link)) }
        return plan
    }

    /// Leaves out networks that cannot exist, so that one bad object never harms the others.
    private static func usableNetworks(
        _ desired: DesiredNetworking, _ observed: ObservedNetworking, _ plan: inout Plan
    ) -> [DesiredNetwork] {
        var usable: [DesiredNetwork] = []
        let underlay = desired.tunnel.flatMap { observed.linkMTUs[$0.address] }
        // The loopback link takes more than any packet holds, which says nothing of the way to other nodes.
        // Behind NAT the packets leave by the default route, usually into the internet.
        let routed = min(observed.host.defaultMTU ?? defaultMTU, defaultMTU)
        let carried = underlay.map { $0 > 65_535 ? defaultMTU : $0 } ?? routed
        // A private node reaches public ones by its default route, and must agree with their MTU.
        let publiclyCarried = desired.tunnel?.hasPublicAddress == true ? min(carried, defaultMTU) : routed
        for id in desired.networks.keys.sorted() {
            guard var network = desired.networks[id] else { continue }
            if network.vni != nil, desired.tunnel != nil {
                network.mtu = network.mtu(over: carried, publiclyCarried: publiclyCarried)
            } else if network.parent == nil, !network.isInternal, !network.hasFixedMTU,
                let egress = observed.host.defaultMTU ?? underlay
            {
                let smallest = network.ipv6 == nil ? smallestMTU : IPv6LinkPlanner.smallestMTU
                network.mtu = min(network.mtu, max(egress, smallest))
            }
            if !network.subnet.contains(network.gateway) {
                plan.refusals[.network(id)] =
                    "network \(network.name): gateway \(network.gateway) is not in \(network.subnet)"
            } else if let other = usable.first(where: { $0.subnet.overlaps(network.subnet) }) {
                plan.refusals[.network(id)] =
                    "network \(network.name): \(network.subnet) overlaps \(other.subnet) of network \(other.name)"
            } else if network.isIngress && network.nodeAddress == nil {
                plan.refusals[.network(id)] = "network \(network.name): this node has no ingress address yet"
            } else {
                usable.append(network)
            }
        }
        return usable
    }

    private static func removeSandboxes(
        _ desired: DesiredNetworking, _ observed: ObservedNetworking, _ scope: PlanScope, _ plan: inout Plan
    ) {
        for (id, network) in observed.networks.sorted(by: { $0.key < $1.key }) {
            let unwanted = scope.ports(of: network, observed).filter { port in
                guard let sandbox = desired.sandboxes[port.sandboxID] else {
                    return observed.sandboxes[port.sandboxID] == nil
                }
                return network.brokenPorts.contains(port) || !isWanted(port, on: id, sandbox, observed)
            }
            plan.operations += unwanted.map { .detach(networkID: id, port: $0) }
        }
        let present = scope.ids(in: observed.sandboxes)
        for id in present {
            guard let sandbox = desired.sandboxes[id], let found = observed.sandboxes[id] else { continue }
            for (index, network) in found.children.sorted(by: { $0.key < $1.key }) {
                let port = PortID(sandboxID: id, index: index)
                if !isWanted(port, on: network, sandbox, observed) {
                    plan.operations.append(.detach(networkID: network, port: port))
                }
            }
        }
        let gone = present.filter { desired.sandboxes[$0] == nil && !desired.untouched.contains($0) }
        plan.operations += gone.map { .removeSandbox($0) }
    }

    /// Whether the interface that was found is the one that the container is to have there.
    private static func isWanted(
        _ port: PortID, on network: String, _ sandbox: DesiredSandbox, _ observed: ObservedNetworking
    ) -> Bool {
        guard sandbox.interfaces.indices.contains(port.index) else { return false }
        let wanted = sandbox.interfaces[port.index]
        let found = observed.sandboxes[port.sandboxID]?.interfaces[port.index]
        return wanted.networkID == network && ObservedInterface(wanted) == found
    }

    private static func planNetwork(
        _ network: DesiredNetwork, _ tunnel: DesiredTunnel?, _ observed: ObservedNetworking,
        _ uplinks: inout UplinkPlanner, _ plan: inout Plan
    ) {
        let found = observed.networks[network.id]
        let gateway = IPv4Subnet(network.gateway, prefixLength: network.subnet.prefixLength)
        // Other nodes return ingress replies to this address, and a flow that enters by the uplink is tagged with it.
        let entry = network.isIngress ? doorNumber(network, tunnel).map { MACAddress(doorOf: $0) } : nil
        let mac = entry ?? tunnel.map { MACAddress(bridgeOf: $0.address) } ?? MACAddress(derivedFrom: network.gateway)
        if found?.gateway != gateway || found?.mac != mac {
            plan.operations.append(.createNetwork(network, mac: mac))
        }
        planTunnel(network, tunnel, observed, &plan)
        uplinks.plan(network, mac: entry, &plan)
    }

    private static func planSandbox(
        _ sandbox: DesiredSandbox, _ desired: DesiredNetworking, _ usable: [String: DesiredNetwork],
        _ observed: ObservedNetworking, refusals: [NetworkOperation.Subject: String], _ plan: inout Plan
    ) {
        let found = observed.sandboxes[sandbox.id]
        if found == nil { plan.operations.append(.createSandbox(sandbox)) }
        func isListedLast(_ index: Int) -> Bool {
            index > 0 && usable[sandbox.interfaces[index].networkID]?.isIngress == true
        }
        for index in sandbox.interfaces.indices.sorted(by: { isListedLast($0) && !isListedLast($1) }) {
            let interface = sandbox.interfaces[index]
            guard let network = usable[interface.networkID] else {
                plan.refusals[.sandbox(sandbox.id)] =
                    refusals[.network(interface.networkID)]
                    ?? "network \(interface.networkID) is not on this node"
                continue
            }
            let port = PortID(sandboxID: sandbox.id, index: index)
            let isThere =
                network.parent == nil
                ? observed.networks[network.id]?.ports.contains(port) == true
                    && observed.networks[network.id]?.brokenPorts.contains(port) == false
                : found?.children[index] == network.id
            if isThere, found?.interfaces[index] == ObservedInterface(interface) { continue }
            plan.operations.append(
                .attach(
                    Attachment(
                        port: port,
                        network: .init(
                            id: network.id, name: network.name, mtu: network.mtu, parent: network.parent),
                        interface: interface, isListedLast: isListedLast(index))))
        }
        let gateway = sandbox.defaultNetwork.flatMap { desired.networks[$0] }.flatMap { network in
            network.isInternal && !network.isIngress ? nil : network.gateway
        }
        let egress = sandbox.egress.flatMap { desired.networks[$0.networkID]?.gateway } ?? gateway
        if found?.defaultGateway != egress || (egress != nil && plan.touches(sandbox.id)) {
            plan.operations.append(.setDefaultRoute(sandboxID: sandbox.id, gateway: egress))
        }
        let path = gateway.flatMap { returnPath(sandbox, usable, $0) }
        if found?.returnPath != path || (path != nil && plan.touches(sandbox.id)) {
            plan.operations.append(.setReturnPath(sandboxID: sandbox.id, path))
        }
    }

    /// Nil for a container that can have only one interface. Another can be nearer to a client than the way that it
    /// came: a tunnel, a LAN's, or that of a network whose addresses somebody beyond this cluster has, too.
    private static func returnPath(
        _ sandbox: DesiredSandbox, _ usable: [String: DesiredNetwork], _ gateway: IPv4Address
    ) -> ReturnPath? {
        guard sandbox.interfaces.count > 1 || sandbox.ownRouting != nil,
            let own = sandbox.interfaces.first(where: { $0.networkID == sandbox.defaultNetwork }),
            let network = usable[own.networkID], network.parent == nil
        else { return nil }
        var path = ReturnPath(address: own.address, gateway: gateway)
        path.ownRouting = sandbox.ownRouting
        if path.ownRouting == nil { path.datagramPorts = sandbox.egress?.datagramPorts ?? [] }
        return path
    }

    private static func planServices(
        _ network: DesiredNetwork, _ members: Set<IPv4Address>, _ tunnel: DesiredTunnel?,
        _ observed: ObservedNetworking, since applied: AppliedNetwork?, _ plan: inout Plan
    ) {
        let found = observed.networks[network.id]
        var (virtualIPs, present): (Set<IPv4Address>, Set<IPv4Address>) = ([], [])
        if applied?.hasSameVirtualIPs(as: network) != true {
            // The bridge answers ARP for the node's ingress address as for a virtual one.
            virtualIPs = Set(network.services.map(\.virtualIP) + [network.nodeAddress].compactMap(\.self))
            present = found?.virtualIPs ?? []
        }
        for address in virtualIPs.subtracting(present).sorted() {
            plan.operations.append(.addVirtualIP(networkID: network.id, address))
        }
        var table = found?.balancer ?? BalancerTable(gateway: network.gateway)
        table.gateway = network.gateway
        table.members = members
        table.doors = []
        if network.isIngress, let own = doorNumber(network, tunnel) {
            table.doors = (tunnel?.peers ?? []).union([own])
        }
        table.ipv6 = network.ipv6
        table.setServices(network.services)
        if table != found?.balancer { plan.operations.append(.setBalancer(networkID: network.id, table)) }
        for address in present.subtracting(virtualIPs).sorted() {
            plan.operations.append(.removeVirtualIP(networkID: network.id, address))
        }
    }
}

extension NetworkPlanner.Plan {
    /// Whether an interface of the container is about to be made; its routes died with the old one.
    fileprivate func touches(_ sandboxID: String) -> Bool {
        operations.contains { operation in
            if case .attach(let attachment) = operation {
                attachment.port.sandboxID == sandboxID
            } else {
                false
            }
        }
    }
}

extension ObservedInterface {
    init(_ interface: DesiredInterface) {
        self.init(address: interface.address, prefixLength: interface.prefixLength, mac: interface.mac)
    }
}
