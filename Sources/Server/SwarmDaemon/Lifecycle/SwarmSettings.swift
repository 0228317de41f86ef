import ClusterSecurity
import ContainerdRuntime
import LibCrypto
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// `swarm update`: adds the tokens, keys and roots that the node machine cannot generate itself.
@NodeLoop
struct SwarmSettings {
    private let context: NodeContext
    private let driver: NodeDriver
    private let autolock: Autolock

    init(_ context: NodeContext, _ driver: NodeDriver, _ autolock: Autolock) {
        (self.context, self.driver, self.autolock) = (context, driver, autolock)
    }

    func update(
        version: UInt64, _ spec: ClusterSpec, _ asked: SwarmRotation, as principal: Principal
    ) async throws(SwarmError) -> ControlResponse {
        try driver.requireManager()
        if let log = spec.taskDefaults?.logDriver, log != driver.store.cluster?.spec.taskDefaults?.logDriver {
            try await BlockingWork.run { () throws(SwarmError) in try CollectorFiles.check(log) }
        }
        let tokens = try driver.store.cluster?.tlsInfo.trustRoot.flatMap { root throws(SwarmError) in
            try JoinTokens(generatedFor: root)
        }
        var rotation = asked
        rotation.freshUnlockKey = UnlockKey.generate().text
        rotation.root = try await rootChange(version: version, spec.caConfig ?? CAConfig())
        let request = ControlRequest.updateSwarm(version: version, spec, rotation)
        let response = try await driver.write {
            .request(ticket: $0, request, freshTokens: tokens, principal: principal)
        }
        // A follower applies the change a moment after the leader has answered.
        _ = try? await driver.read()
        autolock.check()
        await context.files.finish()
        return response
    }

    /// A forced new cluster keeps its settings, except that the command can lock it.
    func lockIfAsked(_ request: SwarmInitialization, as principal: Principal) async throws(SwarmError) {
        guard request.forceNewCluster, request.spec.encryptionConfig?.autoLockManagers == true,
            var cluster = try await driver.read().cluster, cluster.spec.encryptionConfig?.autoLockManagers != true
        else { return }
        cluster.spec.encryptionConfig = request.spec.encryptionConfig
        do {
            _ = try await update(version: cluster.version.index, cluster.spec, SwarmRotation(), as: principal)
        } catch {
            throw SwarmError(
                error.code, "the new cluster runs but is not locked: run 'swarm update --autolock'",
                cause: error.description)
        }
    }

    /// Nil if the update asks for no other root.
    private func rootChange(version: UInt64, _ asked: CAConfig) async throws(SwarmError) -> RootChange? {
        guard asked.asksForAnotherRoot(after: driver.store.cluster?.lastForcedRotation ?? 0),
            let cluster = try await driver.read().cluster, cluster.version.index == version,
            asked.asksForAnotherRoot(after: cluster.lastForcedRotation ?? 0)
        else { return nil }
        return try RootChange(cluster, asked, at: context.clock.timestamp())
    }
}
