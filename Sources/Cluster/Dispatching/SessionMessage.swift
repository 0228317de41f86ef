import SwarmCore
package import SwarmModel

/// Who leads: a later epoch (a cluster made anew by force) outranks every term of an earlier one.
package struct LeaderClaim: Sendable, Hashable, Comparable {
    package var epoch: UInt64
    package var term: UInt64
    package var nodeID: ObjectID

    package init(epoch: UInt64, term: UInt64, nodeID: ObjectID) {
        (self.epoch, self.term, self.nodeID) = (epoch, term, nodeID)
    }

    package static func < (left: LeaderClaim, right: LeaderClaim) -> Bool {
        (left.epoch, left.term) < (right.epoch, right.term)
    }
}

/// One stream between an agent and one leadership; numbers grow within a leadership.
package struct SessionID: Sendable, Hashable {
    package var leader: LeaderClaim
    package var number: UInt64

    package init(leader: LeaderClaim, number: UInt64) { (self.leader, self.number) = (leader, number) }
}

/// A step of the assignment stream.
package struct AssignmentUpdate: Sendable, Equatable {
    /// What the step builds on.
    package enum Base: Sendable, Equatable {
        /// What the agent said it held when it asked for this session.
        case held(attempt: UInt64)
        /// Nothing: everything is in here.
        case nothing
        case version(UInt64)
    }
    package var session: SessionID
    package var base: Base
    /// The stream's version afterwards; the first is 1.
    package var version: UInt64
    package var delta: AssignmentDelta
    /// Whether this is the beginning of what is too large for one message: it counts once all of it is there.
    package var hasMore: Bool
    /// All managers, so that an agent finds another one.
    package var managers: [ObjectID]
    /// Nodes that were removed and may have a certificate still: those since ``base``, or all when it is no version.
    package var removed: [ObjectID]
    /// Nodes that managers have let in, by the same rule.
    package var admitted: [ObjectID]

    package init(
        session: SessionID, base: Base, version: UInt64, delta: AssignmentDelta, hasMore: Bool = false,
        managers: [ObjectID], removed: [ObjectID] = [], admitted: [ObjectID] = []
    ) {
        (self.session, self.base, self.version) = (session, base, version)
        (self.delta, self.hasMore) = (delta, hasMore)
        (self.managers, self.removed, self.admitted) = (managers, removed, admitted)
    }
}

/// From agents to managers. The transport vouches for the sender.
package enum AgentMessage: Sendable, Equatable {
    /// Asks for a session; `held` is empty when the agent knows nothing. `attempt` comes back with the answer; it is
    /// the same as long as `held` is, however often it is asked.
    /// Another manager than the leader is told which leader did not answer: if it hears that one, it passes this on.
    case open(
        attempt: UInt64, held: [AssignmentKey: UInt64], unanswered: LeaderClaim? = nil, level: FeatureLevel = .newest)
    /// A sign of life, and how far the assignments have arrived.
    case beat(SessionID, version: UInt64, level: FeatureLevel = .newest)
    /// A step is missing or did not fit: everything once more.
    case resynchronize(SessionID)
    case statuses(SessionID, number: UInt64, [ObjectID: TaskStatus])
    /// The node's kernel and resolver have applied the assignment at this position, or a later one.
    case routesConfirmed(StreamPosition)
    /// Asks for the leases of the node's fenced tasks.
    case renewLeases(LeaseRequest)

    /// For whom it is, whoever gets it.
    package var leader: LeaderClaim? {
        switch self {
        case .open(_, _, let unanswered, _): unanswered
        case .beat(let session, _, _), .resynchronize(let session), .statuses(let session, _, _): session.leader
        case .routesConfirmed(let position): position.session.leader
        case .renewLeases(let request): request.session.leader
        }
    }

    /// The level that the sender's daemon supports, in the messages that report it.
    package var featureLevel: FeatureLevel? {
        switch self {
        case .open(_, _, _, let level), .beat(_, _, let level): level
        case .resynchronize, .statuses, .routesConfirmed, .renewLeases: nil
        }
    }
}

/// From managers to agents.
package enum DispatchMessage: Sendable, Equatable {
    case leader(LeaderClaim)
    /// Not the leader; perhaps somebody else is known to be.
    case notLeader(LeaderClaim?)
    case update(AssignmentUpdate)
    case beatAnswered(SessionID)
    /// Statuses of that number are in the log.
    case acknowledged(SessionID, number: UInt64)
    /// The session is not known: open another.
    case sessionUnknown(SessionID)
    /// The leader has no such node.
    case nodeUnknown(LeaderClaim)
    /// Asks for ``AgentMessage/routesConfirmed(_:)``.
    case confirmRoutes(StreamPosition)
    case leasesRenewed(LeaseRequest, tasks: [ObjectID])
}

/// Wrong turns that a test can make both ends take, to prove that the checkers notice. Never set elsewhere.
package struct DispatchMutations: OptionSet, Sendable {
    package let rawValue: UInt32
    package init(rawValue: UInt32) { self.rawValue = rawValue }
    package func contains(_ member: Self) -> Bool { Mutants.areCompiledIn && isSuperset(of: member) }
    /// Steps are applied whatever they build on: twice, or out of order.
    package static let appliesStepsBlindly = DispatchMutations(rawValue: 1 << 0)
    /// Statuses are taken from whoever sends them.
    package static let acceptsForeignStatuses = DispatchMutations(rawValue: 1 << 1)
    /// A deposed leader's assignments are taken.
    package static let obeysStaleSessions = DispatchMutations(rawValue: 1 << 2)
    /// Nodes have no time to come back after a change of leader.
    package static let grantsNoGrace = DispatchMutations(rawValue: 1 << 3)
    /// Statuses are acknowledged before they are in the log.
    package static let acknowledgesStatusesEarly = DispatchMutations(rawValue: 1 << 4)
    /// A gap in the stream goes unnoticed.
    package static let ignoresGaps = DispatchMutations(rawValue: 1 << 5)
}

/// Times and bounds of sessions.
package struct DispatchConfiguration: Sendable {
    /// The `--dispatcher-heartbeat` for which the patience with silent nodes below is meant; any other stretches or
    /// shortens it.
    package var heartbeatPeriod: Duration = .seconds(5)
    /// Agents give a sign of life so often.
    package var beatInterval: Duration = .seconds(1)
    /// A node that has not spoken to its leader itself for so long is answered through the manager that passes on what
    /// it says: that one brings the second beat in a row that did not come directly.
    package var detourAfter: Duration = .milliseconds(1500)
    /// A node that has been silent for so long is given no new tasks until it is heard again: two beats are missing.
    package var doubtAfter: Duration = .milliseconds(2500)
    /// A node that gossip reports dead is down once its outage has lasted this long: three heartbeats.
    package var replacementDelay: Duration = .seconds(15)
    /// Silence is longer than the outage behind it: it starts at the last beat, and a node needs a moment to reconnect.
    package var outageMargin: Duration = .seconds(2)
    /// A node of which gossip knows nothing, or whose daemon is away, is down after so long without a sign of life.
    package var silenceMax: Duration = .seconds(30)
    /// A node that gossip hears is down after so long without a sign of life through any manager: whatever keeps it
    /// from its leader, what became of its tasks is not known.
    package var isolationMax: Duration = .seconds(300)
    /// After a change of leader nodes have so long to come back.
    package var leaderChangeGrace: Duration = .seconds(30)
    /// A beat that still names an old version so long after a newer one must have arrived: that one is lost.
    package var updatePatience: Duration = .seconds(1)
    /// More of an assignment than about so many bytes goes in parts, each when the one before has arrived. Any link
    /// carries one within ``transferMax``, even the largest config, which is a part by itself.
    package var updateBytesMax = 1 << 20
    /// A node is sent at most this many updates that it has not acknowledged. It acknowledges each half of them.
    package var updateWindow: UInt64 = 64
    /// What a node's link carries at least: 1 Mbit/s. Over a slower one the same may be sent more than once.
    package var linkBytesPerSecond = 125_000
    /// However large it is, what has not arrived after so long is lost.
    package var transferMax: Duration = .seconds(15)
    /// An agent that hears nothing from its leader for so long looks for another.
    package var leaderSilenceMax: Duration = .seconds(3)
    package var retryInitial: Duration = .milliseconds(100)
    package var retryMax: Duration = .seconds(2)
    /// Of all nodes that hear a manager come back, one asks it in each such time.
    package var retryShare: Duration = .milliseconds(2)
    /// Statuses that were not acknowledged go out again after so long.
    package var statusPatience: Duration = .seconds(2)
    package var statusesPerBatch = 1000
    /// A node believes that it was removed when leaders say so for this long.
    package var removalConfirmation: Duration = .seconds(3)

    package init() {}
}
