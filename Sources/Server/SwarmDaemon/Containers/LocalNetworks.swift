import Dispatching
import Overlay
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Clients' commands on the networks that exist on this node only.
@NodeLoop
struct LocalNetworks {
    private let context: NodeContext
    private let driver: NodeDriver
    private let standalone: StandaloneDriver

    init(_ context: NodeContext, _ driver: NodeDriver, _ standalone: StandaloneDriver) {
        (self.context, self.driver, self.standalone) = (context, driver, standalone)
    }

    /// The swarm's networks that this node has tasks on.
    var assigned: [Network] { driver.machine?.agent.assignment?.networks ?? [] }

    func list() -> [LocalNetwork] { [standalone.machine.bridge] + standalone.machine.networks }

    func create(_ asked: LocalNetwork) async throws(SwarmError) -> String {
        // First, because it suspends: the name and subnet must still be free when the network is created.
        if let parent = asked.parent { try await context.ports.network.makeParent(parent.link) }
        guard standalone.machine.localNetwork(asked.name) == nil, driver.store.networks.named(asked.name) == nil else {
            throw SwarmError(.conflict, "network with name \(asked.name) already exists")
        }
        var made = asked
        if let subnet = asked.ipv6Subnet {
            var generator = SystemRandomNumberGenerator()
            let taken = IPv6Subnets(assigned + driver.store.networks.sorted, local: standalone.machine.networks)
            made.ipv6Subnet = try taken.claim(subnet == IPv6Subnets.any ? nil : subnet, using: &generator)
        }
        if !asked.isConfiguration { try place(&made) }
        standalone.step(.networkMade(made))
        await context.files.finish()
        publishNetwork("create", made)
        return made.id
    }

    /// The configuration networks that this node's swarm networks use.
    private var sharedConfigurations: [String] {
        assigned.compactMap { $0.spec.configFrom?.network }
    }

    /// Chooses a free subnet, or checks that the given one is free.
    private func place(_ made: inout LocalNetwork) throws(SwarmError) {
        let overlays = assigned.compactMap(\.subnet) + (driver.machine?.agent.givenSubnets ?? [])
        if made.hasSubnet {
            // A configuration's subnet is free until a network is made from it.
            let shared = sharedConfigurations
            let present = standalone.machine.networks.filter {
                $0.hasSubnet && (!$0.isConfiguration || shared.contains($0.name))
            }
            let own = [standalone.machine.bridge.subnet] + present.map(\.subnet) + overlays
            guard !own.contains(where: { $0.overlaps(made.subnet) }) else {
                throw SwarmError(
                    .permissionDenied,
                    "invalid pool request: Pool overlaps with other one on this address space")
            }
        } else {
            let taken =
                overlays + driver.store.networks.sorted.compactMap(\.subnet) + context.ports.network.hostRoutes()
            guard let free = standalone.machine.freeSubnet(avoiding: taken) else {
                throw SwarmError(
                    .resourceExhausted,
                    "all predefined address pools have been fully subnetted: give a --subnet")
            }
            made.subnet = DualStack.fit(free, to: made.ipv6Subnet)
            (made.gateway, made.hasChosenSubnet) = (LocalNetwork.noAddress, true)
        }
        made.settleGateway()
    }

    func remove(_ id: String) async throws(SwarmError) {
        guard let network = standalone.machine.networks.first(where: { $0.id == id }) else {
            throw SwarmError(.notFound, "network \(id) not found")
        }
        guard !standalone.machine.hasEndpoints(onNetwork: id) else {
            throw SwarmError(
                .permissionDenied,
                "error while removing network: network \(network.name) id \(id) has active endpoints")
        }
        let used = standalone.machine.networks.compactMap(\.configuration) + sharedConfigurations
        guard !network.isConfiguration || !used.contains(network.name) else {
            throw SwarmError(
                .permissionDenied,
                "error while removing network: configuration network \"\(network.name)\" is in use")
        }
        standalone.step(.networkRemoved(id: id))
        await context.files.finish()
        // Docker reports only the creation of a configuration network.
        if !network.isConfiguration { publishNetwork("destroy", network) }
    }

    private func publishNetwork(_ action: String, _ network: LocalNetwork) {
        context.events.publish(
            SwarmEvent(
                type: "network", action: action, actorID: network.id,
                attributes: ["name": network.name, "type": network.driver ?? "bridge"], scope: "local",
                time: context.clock.timestamp()))
    }
}
