import LinuxNetwork
import LoadBalancer
import Reports
import Store
import SwarmCore
import SwarmModel

/// What the host does to published ports: the addresses that it has for them, and its rules in `DOCKER-USER`.
@NodeLoop
final class HostPortsFeature: DaemonFeature {
    private static let holdInterval: Duration = .seconds(2)

    private let announcer: NodeAnnouncer
    /// Nil on a node without a real kernel.
    private var kernel: KernelNetwork?

    init(_ node: NodeParts) { announcer = node.announcer }

    /// The node's first description must have the held rules, or the swarm's level could rise without them.
    func start(on host: DaemonHost) async {
        kernel = host.kernel
        announcer.heldUserChains = await host.kernel.heldUserChains
    }

    func run(_ api: NodeAPI) async {
        guard let kernel else { return }
        async let hold: Void = followHold(of: kernel, api)
        for await addresses in kernel.addressEvents.stream {
            announcer.publishAddresses = addresses.isEmpty ? nil : addresses
            announcer.announce()
        }
        await hold
    }

    /// Reports the rules in `DOCKER-USER` that are held back, and applies them once the swarm has the newest level.
    private func followHold(of kernel: KernelNetwork, _ api: NodeAPI) async {
        while await kernel.holdsUserChains, await api.node.context.clock.tick(every: Self.holdInterval) {
            if await FeatureLevels.level(api.view) == .newest { await kernel.releaseUserChains() }
            announcer.heldUserChains = await kernel.heldUserChains
            announcer.announce()
        }
        announcer.heldUserChains = await kernel.heldUserChains
    }

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        guard let kernel else { return [] }
        // Another program may hold these on its own addresses.
        for key in await kernel.portsOnOwnAddresses {
            state.publishedPorts[HostPort(key.port, key.transport.rawValue)] = nil
        }
        return await kernel.userChainFindings
    }
}
