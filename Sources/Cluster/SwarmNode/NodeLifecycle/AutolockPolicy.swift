/// Decides which unlock key a node's keys are encrypted with on disk: the swarm's on a manager, and none on a worker.
package enum AutolockPolicy {
    package struct Lock: Sendable, Equatable {
        /// Nil when the keys are not locked.
        package var key: String?
        /// The version of the swarm object that the key came from.
        package var version: UInt64

        package init(key: String?, version: UInt64) { (self.key, self.version) = (key, version) }
    }

    /// The lock to write, or nil if the one on disk stays. `swarm` is what the node's store says, if it has one.
    package static func change(onDisk: Lock, swarm: Lock?, isManager: Bool, hasManagerCertificate: Bool) -> Lock? {
        if isManager, hasManagerCertificate, let swarm {
            // After a restart the store is older than the disk until the log has caught up.
            return swarm.version >= onDisk.version && swarm.key != onDisk.key ? swarm : nil
        }
        // A manager's keys stay locked until its demotion has reached its certificate.
        guard !isManager, !hasManagerCertificate, onDisk.key != nil else { return nil }
        return Lock(key: nil, version: onDisk.version)
    }
}
