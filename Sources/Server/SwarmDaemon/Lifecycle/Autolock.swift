import ClusterSecurity
import Logging
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Encrypts the node's keys on disk as `AutolockPolicy` decides.
@NodeLoop
struct Autolock {
    private let context: NodeContext
    private let driver: NodeDriver
    private let lifecycle: ClusterLifecycle

    init(_ context: NodeContext, _ driver: NodeDriver, _ lifecycle: ClusterLifecycle) {
        (self.context, self.driver, self.lifecycle) = (context, driver, lifecycle)
    }

    func check() {
        // A command that changes the node's swarm saves the keys itself, and only if it succeeds.
        guard let session = driver.session, let isManager = driver.machine?.isManager, !lifecycle.isChanging,
            let lock = AutolockPolicy.change(
                onDisk: .init(key: session.unlockKey?.text, version: session.record.unlockVersion ?? 0),
                swarm: driver.store.cluster.map { .init(key: $0.unlockKey, version: $0.version.index) },
                isManager: isManager, hasManagerCertificate: session.hasManagerCertificate)
        else { return }
        do throws(SwarmError) {
            // This blocks the loop, so that the client that locks a swarm is answered only when the keys are encrypted.
            try session.lock(with: lock.key.map { text throws(SwarmError) in try UnlockKey(text) })
            session.updateRecord { $0.unlockVersion = lock.version }
            context.logger.info(
                "this node's keys are \(lock.key == nil ? "no longer locked" : "locked with the unlock key")")
        } catch {
            context.logger.error(
                "this manager's keys cannot be saved with the new unlock key; retrying", metadata: ["error": "\(error)"]
            )
        }
    }
}
