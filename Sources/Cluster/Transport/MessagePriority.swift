import Dispatching
import SwarmNode

/// Which messages may overtake others, and which are worth a change of threads.
enum MessagePriority {
    /// Consensus, heartbeats and leases. A delay would look like a failure, so they go ahead of all others.
    case urgent
    /// Keeps its order. It is encoded on the spot if nothing waits, which is quicker than waking another thread.
    case small
    /// May hold large objects, whose encoding must not delay urgent messages.
    case large

    /// A received message up to this size counts as small.
    static let smallBytesMax: Int = 1024

    init(of message: PeerMessage) {
        switch message {
        case .withFields(let inner, _): self.init(of: inner)
        case .raft, .toManager(.beat), .relayToLeader(.beat, _), .toAgent(.beatAnswered),
            .relayToAgent(.beatAnswered, _), .toManager(.renewLeases), .relayToLeader(.renewLeases, _),
            .toAgent(.leasesRenewed), .relayToAgent(.leasesRenewed, _), .witness:
            self = .urgent
        case .toManager(.routesConfirmed), .toAgent(.confirmRoutes), .toAgent(.acknowledged): self = .small
        default: self = .large
        }
    }
}
