import LinuxNetwork
import LoadBalancer
import Reports

/// What the host does to published ports: the addresses that it has for them, and its rules in `DOCKER-USER`.
@NodeLoop
final class HostPortsFeature: DaemonFeature {
    private let announcer: NodeAnnouncer
    /// Nil on a node without a real kernel.
    private var kernel: KernelNetwork?

    init(_ node: NodeParts) { announcer = node.announcer }

    func start(on host: DaemonHost) async { kernel = host.kernel }

    func run(_ api: NodeAPI) async {
        guard let kernel else { return }
        for await addresses in kernel.addressEvents.stream {
            announcer.publishAddresses = addresses.isEmpty ? nil : addresses
            announcer.announce()
        }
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
