import ClusterSecurity
import EngineHTTP
import Reports
import SwarmCore

/// The exchange of WireGuard keys for encrypted networks and public links.
struct EncryptionFeature: DaemonFeature {
    nonisolated static let settings: [DaemonSetting] = WireGuardSettings.rows

    private let node: NodeParts
    private let keys: OverlayKeyServer
    private let switcher: LinkSwitcher
    private let paths: JoinPathServer

    init(_ node: NodeParts) {
        (self.node, keys) = (node, OverlayKeyServer(node.context, node.driver))
        (switcher, paths) = (LinkSwitcher(node, keys), JoinPathServer(node.context, node.driver))
    }

    func tick() { switcher.tick() }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(OverlayKeyServer.call) { request, caller throws(SwarmError) in
            try await keys.exchange(request, from: caller.principal.nodeID)
        }
        calls.on(JoinPathServer.call) { request, caller throws(SwarmError) in
            try await paths.answer(request, from: caller.address)
        }
        EncryptionRoutes.addCalls(to: calls, keys)
    }

    func start(on host: DaemonHost) async { node.context.ports.encryptor?.connect(to: node, keys) }
    func addRoutes(to router: inout Router, _ api: NodeAPI) { EncryptionRoutes.add(to: &router, api) }

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        let checks: EncryptionChecks? = await EncryptionChecks.collect(on: api.node)
        state.encryptionPorts = checks?.requiredPorts ?? []
        return checks?.findings ?? []
    }
}
