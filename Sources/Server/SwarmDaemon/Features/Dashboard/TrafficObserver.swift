import Dashboard
import LinuxNetwork
import Logging
import Overlay
import SwarmCore
import SwarmModel

/// Answers a manager that draws the map, from conntrack. It does nothing until one asks.
actor TrafficObserver {
    static let call = NodeCall<AnyManager, Bool, NodeTraffic>("nodes.traffic.connections")
    /// A network is read at most this often, however many managers ask.
    private static let lifetime: Duration = .seconds(2)
    /// One call starts no further reading after this long. The next call goes on with the oldest network.
    private static let budget: Duration = .seconds(1)

    private let kernel: KernelNetwork
    private let refusals: RefusalMonitor?
    private let context: NodeContext
    private lazy var reader = FlowReader(kernel)
    /// By network.
    private var readings: [String: (time: Instant, connections: [NodeTraffic.Connections])] = [:]

    private init(_ context: NodeContext, _ kernel: KernelNetwork, _ refusals: RefusalMonitor?) {
        (self.context, self.kernel, self.refusals) = (context, kernel, refusals)
    }

    @NodeLoop static func addCalls(on host: DaemonHost) {
        let node: LocalNode = host.api.node
        let observer = TrafficObserver(node.context, host.kernel, node.feature(NetworkPolicyFeature.self)?.refusals)
        host.calls.on(call) { _, _ throws(SwarmError) in await observer.traffic() }
    }

    private func traffic() async -> NodeTraffic {
        let tallies = await kernel.desiredNetworking.map(FlowTally.all) ?? []
        let (start, networks) = (context.clock.now(), Set(tallies.map(\.network.id)))
        readings = readings.filter { networks.contains($0.key) }
        for tally in tallies.sorted(by: { age(of: $0, at: start) > age(of: $1, at: start) }) {
            guard context.clock.now() - start < Self.budget else { break }
            if age(of: tally, at: start) >= Self.lifetime { await read(tally) }
        }
        let refused = (await refusals?.refusals() ?? []).map {
            NodeTraffic.Refused(
                source: $0.source, destination: $0.destination, ports: $0.ports, packets: $0.packets,
                lastSeen: $0.lastSeen)
        }
        return NodeTraffic(connections: readings.values.flatMap(\.connections), refused: refused)
    }

    private func age(of tally: FlowTally, at time: Instant) -> Duration {
        readings[tally.network.id].map { time - $0.time } ?? .seconds(Int32.max)
    }

    private func read(_ empty: FlowTally) async {
        var tally = empty
        do {
            for flow in try await reader.connections(on: tally.network) {
                tally.add(
                    client: flow.client, target: flow.target, server: flow.server, port: flow.serverPort,
                    flow.transport, isClosed: flow.isClosed)
            }
        } catch {
            context.logger.warning(
                "cannot list a network's connections for the map",
                metadata: ["network.name": "\(tally.network.name)", "error": "\(error)"])
        }
        readings[tally.network.id] = (context.clock.now(), tally.connections)
    }
}
