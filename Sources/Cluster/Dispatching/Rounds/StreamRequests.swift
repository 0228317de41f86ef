import SwarmCore
import SwarmModel

/// What one node has asked of its stream since the last round began. A newer request replaces one of its kind, so at
/// most four wait for each node.
struct StreamRequests: Sendable {
    struct Opening: Sendable {
        var attempt: UInt64
        var held: [AssignmentKey: UInt64]
        var receivedAt: Instant
    }

    struct Beat: Sendable {
        var position: StreamPosition
        var receivedAt: Instant
    }

    /// What a heartbeat calls for.
    enum Repair { case rest, everything }

    var opening: Opening?
    var beat: Beat?
    var resynchronize: SessionID?
    var wantsCatchUp: Bool = false

    /// Most heartbeats only acknowledge updates. They wait for a round that runs anyway, so an idle swarm has none.
    func areUrgent(for session: LeaderSession?, allowance: Duration) -> Bool {
        opening != nil || resynchronize != nil || wantsCatchUp || repair(of: session, allowance: allowance) != nil
    }

    func repair(of session: LeaderSession?, allowance: Duration) -> Repair? {
        guard let session else { return nil }
        if resynchronize == session.id { return .everything }
        guard let beat, beat.position.session == session.id else { return nil }
        if beat.position.version >= session.version { return session.isCurrent ? nil : .rest }
        return beat.receivedAt >= session.arrivesBy + allowance ? .everything : nil
    }

    func acknowledge(in session: inout LeaderSession) {
        guard let beat, beat.position.session == session.id else { return }
        session.acknowledged = max(session.acknowledged, min(beat.position.version, session.version))
        if beat.position.version >= session.version { session.arrivesBy = beat.receivedAt }
    }
}
