package import Allocation
package import Consensus
package import Dispatching
package import Execution
package import Membership
package import Store
package import SwarmCore
package import SwarmModel

/// Turns transactions and store images into bytes and back; the machine does not know the format.
package protocol ObjectCodec: Sendable {
    func encode(_ transaction: Transaction) -> [UInt8]
    func decodeTransaction(_ bytes: [UInt8]) throws(SwarmError) -> Transaction
    /// The form of the store's image.
    func encode(_ store: ObjectStore) -> [UInt8]
    func decodeImage(_ bytes: [UInt8]) throws(SwarmError) -> StoreImage
}

package indirect enum NodeEvent: Sendable {
    /// Always first: what storage holds.
    case recovered(RecoveredState)
    /// What ``NodeMachine/takeAssignment()`` gave before the restart, if it could be read: follows `.recovered`.
    case restored(HeldAssignment)
    case persisted(sequence: UInt64)
    case deadlineReached
    case request(ticket: UInt64, ControlRequest, freshTokens: JoinTokens?, principal: Principal = .daemon)
    /// Actions that the node itself needs agreed on, such as a swarm's first objects.
    case bootstrap(ticket: UInt64, [StoreAction])
    /// Asks for a moment at which this node's store is linearizable; answered by `.readable`.
    case read(ticket: UInt64)
    case planned(Plan)
    case dispatched(DispatchRound.Result)
    /// Without its image a snapshot cannot be given to other managers. Not sent when storage did not save it, since it
    /// has a newer one or the log was erased.
    case snapshotSaved(index: LogIndex, image: [UInt8] = [])
    case agent(AgentEvent)
    /// Answers a ``DrainEffect``.
    case drain(task: ObjectID, TaskDrain.Event)
    /// From a node whose certificate the transport has checked. Calls (`.request` and its answers) arrive once or
    /// never; everything else may be lost, doubled or reordered.
    case peer(PeerMessage, from: ObjectID)
    case gossip(MembershipEvent)
    /// The result of `.askHost`.
    case hostProbed(ObjectID, HostAnswer)
    /// This node leaves: containers stop, the farewell is gossiped, leadership is handed over.
    case leave
    /// This node stops for a while: another manager leads meanwhile.
    case standDown
}

package indirect enum NodeEffect: Sendable {
    case persist(LogBatch)
    /// Run the planner on this snapshot, answer with `.planned`.
    case plan(ObjectStore, AllocationFacts, maximumActions: Int, seed: UInt64)
    /// Run this on another thread, answer with `.dispatched`.
    case dispatch(DispatchRound)
    /// To be stored with the configuration, which a restarted member needs.
    case saveSnapshot(ObjectStore, index: LogIndex, term: Term, ClusterConfiguration)
    case respond(ticket: UInt64, Result<ControlResponse, SwarmError>)
    /// The store is linearizable now, or why it cannot be known.
    case readable(ticket: UInt64, Result<ObjectStore, SwarmError>)
    case committed(Commit)
    /// A commit that was in the log at the start. It may have been reported before the restart.
    case replayed(Commit)
    case agent(AgentEffect)
    case send(PeerMessage, to: PeerRoute)
    /// What gossip wants sent or answered, and who is back, for the transport; verdicts are followed by the machine
    /// itself.
    case gossip(MembershipEffect)
    /// Is the machine there at which that node listened? A connection that is accepted or refused is an answer.
    case askHost(ObjectID, PeerAddress)
    /// This leader has stopped waiting for these live nodes to confirm a change of their routes.
    case routesUnconfirmed(by: [ObjectID])
    /// The cluster was made anew elsewhere: forget the log, keep this number with the node's identity. What was
    /// given to storage before must not be answered any more.
    case eraseLog(epoch: UInt64)
    /// The cluster no longer knows this node; all of the swarm here must go.
    case removedFromCluster
    /// What storage holds cannot be understood: the node must not go on.
    case fatal(SwarmError)
}

/// What one step of a node brought.
///
/// All of it by one call that changes the machine in place: whoever holds a value so large and asks it by a getter has
/// a copy made of it for every answer.
package struct NodeStep: Sendable {
    package var effects: [NodeEffect]
    /// When to send `.deadlineReached`; nil when only an event matters.
    package var wakeAfter: Duration?
    package var isManager: Bool
    /// To be stored; see ``NodeMachine/takeAssignment()``.
    package var assignment: HeldAssignment?
    /// What managers have given to this node's standalone containers; nil while none has told.
    package var attachments: [ContainerAttachment]?
    /// The term of the Raft leader that this node knows; nil on a worker and during an election.
    package var leaderTerm: Term?
    /// Nil unless this node is the Raft leader.
    package var leaderCommitIndex: LogIndex?
    /// Whether it has also taken office.
    package var isLeader = false
}

/// A node to be reached, with the addresses at which it was last known, best first.
package struct PeerRoute: Sendable, Equatable {
    package var nodeID: ObjectID
    package var addresses: [String]

    package init(nodeID: ObjectID, addresses: [String] = []) {
        (self.nodeID, self.addresses) = (nodeID, addresses)
    }
}

package enum PeerMessage: Sendable, Equatable {
    /// Consensus of one epoch; those of another are not heard.
    case raft(RaftMessage, epoch: UInt64)
    case toManager(AgentMessage)
    case toAgent(DispatchMessage)
    /// What the agent of a node that does not reach the leader has said to another manager, which has seen that node's
    /// certificate.
    case relayToLeader(AgentMessage, of: ObjectID)
    /// The leader's answer on its way back.
    case relayToAgent(DispatchMessage, of: ObjectID)
    /// A client's request on its way to the leader; only that leadership may carry it out.
    case request(number: UInt64, ControlRequest, freshTokens: JoinTokens?, leader: LeaderClaim)
    /// What any node may ask, for itself; answered like a request.
    case ask(number: UInt64, AttachmentRequest, leader: LeaderClaim)
    case answer(number: UInt64, Result<ControlResponse, SwarmError>)
    /// Not carried out, and never will be.
    case refused(number: UInt64)
    case witness(WitnessMessage)
    /// Another message with optional fields; see ``PeerField``.
    indirect case withFields(PeerMessage, PeerFields)

    /// Whether it counts because a manager says it. All else is judged by what the store knows of its sender, who is
    /// answered: a node that was removed learns so.
    var isBelieved: Bool {
        switch self {
        case .raft, .toAgent, .relayToAgent, .answer, .refused, .witness: true
        case .toManager, .relayToLeader, .request, .ask: false
        case .withFields(let message, _): message.isBelieved
        }
    }
}

/// What makes a node part of a cluster.
package struct ClusterSetup: Sendable {
    package struct Gossip: Sendable {
        package var contact: Contact
        package var incarnation: Incarnation
        package var configuration: MembershipConfiguration

        package init(
            contact: Contact, incarnation: Incarnation, configuration: MembershipConfiguration = .lan
        ) {
            (self.contact, self.incarnation, self.configuration) = (contact, incarnation, configuration)
        }
    }
    package var gossip: Gossip?
    /// Whether this node began the cluster; all others learn of its managers from the log.
    package var isFounder = true
    /// Grows when a cluster is made anew by force; kept with the node's identity.
    package var epoch: UInt64 = 0
    /// The log was just made this node's alone: the other managers are to become workers.
    package var isForced = false
    /// Managers to look for at the start.
    package var managers: [ObjectID] = []
    package var snapshotInterval = NodeMachine.snapshotInterval
    package var snapshotBytes = NodeMachine.snapshotBytes
    /// Batches of writes that a leader has under way (``Pipeline``).
    package var batchesMax = Pipeline.batchesMax
    package var raft = RaftConfiguration()
    package var dispatch = DispatchConfiguration()
    /// The level that this node supports; tests lower it to stand in for an older release.
    package var featureLevel = FeatureLevel.newest

    package init() {}
}

/// Wrong turns that the simulator can make a node take, to prove that its checkers notice. Never set elsewhere.
package struct NodeMutations: OptionSet, Sendable {
    package let rawValue: UInt32
    package init(rawValue: UInt32) { self.rawValue = rawValue }
    package func contains(_ member: Self) -> Bool { Mutants.areCompiledIn && isSuperset(of: member) }
    package static let sendsBeforePersisting = NodeMutations(rawValue: 1 << 0)
    package static let appliesStalePlans = NodeMutations(rawValue: 1 << 1)
    package static let keepsEndpointsOfTheDead = NodeMutations(rawValue: 1 << 2)
    package static let restartsTasksOnLeaderChange = NodeMutations(rawValue: 1 << 3)
    package static let answersBeforeAgreement = NodeMutations(rawValue: 1 << 4)
    package static let readsWithoutAsking = NodeMutations(rawValue: 1 << 5)
    package static let resendsUnansweredRequests = NodeMutations(rawValue: 1 << 6)
    package static let appliesPlansInPart = NodeMutations(rawValue: 1 << 7)
    /// A leader that comes back goes on from what it once hoped would be agreed on.
    package static let keepsLostWrites = NodeMutations(rawValue: 1 << 8)
    /// Requests are refused, or found done already, by writes that are not agreed on.
    package static let answersFromSpeculation = NodeMutations(rawValue: 1 << 9)
    /// The leader takes a task's routes for removed after a fixed delay.
    package static let waitsForNoConfirmation = NodeMutations(rawValue: 1 << 10)
}

/// What a node's kernel says to a connection to the daemon's port.
package enum HostAnswer: Sendable {
    /// The daemon exists, although it may be busy or stopped. A firewall's rejection leaves that open too.
    case accepted
    /// The machine is there, and the daemon is not.
    case refused
    /// Nothing within ``NodeMachine/hostAnswerMax``.
    case silent
}
