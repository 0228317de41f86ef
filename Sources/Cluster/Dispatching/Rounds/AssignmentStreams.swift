import HashTreeCollections
import SwarmCore
import SwarmModel

/// What the leader has sent to each node, and the endpoints that it has derived for them.
///
/// A round changes a copy while the dispatcher reads the last one. The large collections are therefore persistent: a
/// copy shares everything that the round leaves alone.
struct AssignmentStreams: Sendable {
    var sessions: TreeDictionary<ObjectID, LeaderSession> = [:]
    var directory: EndpointDirectory = EndpointDirectory()
    var sentEndpoints: SentEndpoints = SentEndpoints()
    /// The swarm's members in the last round. Every session that is current has been told of them.
    var members: Members = Members()
    var nextNumber: UInt64 = 1

    struct Members: Sendable, Equatable {
        var nodes: [ObjectID] = []
        var managers: [ObjectID] = []
        var removed: [ObjectID: Timestamp] = [:]
    }

    mutating func endSession(of node: ObjectID) {
        sessions[node] = nil
        sentEndpoints.forget(node)
    }

    /// The update leaves later than its round assumed. Without this, a slow round would make it look lost.
    mutating func postpone(_ update: AssignmentUpdate, to node: ObjectID, by delay: Duration) {
        guard var session = sessions[node], session.id == update.session else { return }
        if update.version == session.version { session.arrivesBy = session.arrivesBy + delay }
        if case .held = update.base { session.answeredBy = session.answeredBy + delay }
        sessions[node] = session
    }
}
