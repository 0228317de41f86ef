import EngineHTTP
import SwarmCore

/// Quarantines, and the packets that allow lists refuse. The node's agent enforces both.
final class NetworkPolicyFeature: DaemonFeature {
    /// Nil until the start.
    private(set) var refusals: RefusalMonitor?
    private let clock: any NodeClock

    init(_ node: NodeParts) { clock = node.context.clock }

    func start(on host: DaemonHost) async {
        let monitor = RefusalMonitor(host.kernel, clock)
        refusals = monitor
        host.calls.on(RefusalMonitor.call) { _, _ throws(SwarmError) in await monitor.refusals() }
        QuarantineConfirmation.addCalls(to: host.calls, host.kernel, clock)
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        QuarantineRoutes.add(to: &router, api)
        RefusalRoute.add(to: &router, api)
    }

    func run(_ api: NodeAPI) async { await refusals?.run() }
}
