import Dashboard
import DockerAPI
import EngineHTTP
import SwarmCore

/// The routes of stacks and operations, and the socket on which operations call the API.
struct StackFeature: DaemonFeature {
    private let node: NodeParts
    private let runner: OperationRunner

    init(_ node: NodeParts) {
        self.node = node
        runner = OperationRunner(socket: node.context.configuration.runDirectory + "/operations.sock")
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        DashboardRoutes.addStacks(to: &router, NodeDashboardSource(node), runner)
    }

    func listener(_ protect: (ListenerPolicy) -> Router, headers: [(String, String)]) -> Listener? {
        var listener = Listener(
            .unix(path: runner.socket, mode: 0o600, group: nil), router: runner.protect(protect(.needsToken)),
            commonHeaders: headers, logger: node.context.logger)
        listener.isOptional = true
        return listener
    }

    func stop() async { runner.killAll() }
}
