import Execution
package import SwarmCore
package import SwarmModel

/// What a node remembers of the identity that a task holds. It is stored beside the files.
package struct IdentityLease: Sendable, Codable, Equatable {
    package var uri: String
    /// Changes with the swarm's keys and issuer.
    package var version: String
    /// By the node's clock, which may differ from the manager's.
    package var receivedAt: Timestamp
    package var lifetimeSeconds: Int64

    package init(uri: String, version: String, receivedAt: Timestamp, lifetimeSeconds: Int64) {
        (self.uri, self.version) = (uri, version)
        (self.receivedAt, self.lifetimeSeconds) = (receivedAt, lifetimeSeconds)
    }

    package var expiresAt: Timestamp { receivedAt + .seconds(lifetimeSeconds) }

    /// After half its life, for other keys, and if the clock was set back. `current` is nil while it is unknown.
    package func isDue(at now: Timestamp, version current: String?) -> Bool {
        now < receivedAt || now - receivedAt >= .seconds(lifetimeSeconds / 2) || (current ?? version) != version
    }
}

/// As far as a task's identity is concerned.
package enum ProcessPhase: Sendable { case waiting, active, stopping, ended }

extension AgentMachine {
    package func phase(ofTask id: ObjectID) -> ProcessPhase? {
        machines[id].map { $0.hasEnded ? .ended : $0.isStopping ? .stopping : $0.mayHaveProcess ? .active : .waiting }
    }
}
