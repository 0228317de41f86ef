import Consensus
import Dispatching
import Membership
import SwarmCore
import SwarmModel

/// Whether a large swarm has been late recently. Silence then says little, and repeating a message adds to the load.
struct Overload: Sendable {
    /// How much longer a node may be silent, unless there is other evidence of its failure.
    static let allowance: Duration = .seconds(10)
    private static let memory: Duration = .seconds(30)

    private var endsAt: Instant?

    /// Returns the present allowance.
    mutating func update(isLate: Bool, at now: Instant) -> Duration {
        if isLate { endsAt = now + Self.memory }
        return endsAt.map { now < $0 } == true ? Self.allowance : .zero
    }
}

extension NodeMachine {
    /// Must precede the events of a step, whose timeouts depend on it.
    mutating func updateAllowances(stall: Duration?, at now: Instant) {
        starvation.record(stall, at: now)
        raft.allowances[raft.id] = starvation.allowance
        let isLarge: Bool = gossip?.isLarge == true
        // Gossip learns of a stall only later in this step.
        let hasStalled: Bool = isLarge && stall ?? .zero > setup.raft.heartbeatInterval
        let allowance: Duration = overload.update(isLate: hasStalled || gossip?.delay ?? .zero > .zero, at: now)
        raft.readAllowance = allowance
        manager?.dispatcher.allowance = allowance
        // A calm worker cannot know that its leader is busy. A new leader announces itself.
        let leader: ObjectID = session.leader?.nodeID ?? ""
        let waits: Bool = isLarge && !deadNodes.contains(leader) && hosts[leader]?.hasRefused != true
        session.allowance = waits ? Overload.allowance : .zero
    }

    mutating func updateAllowance(of source: ObjectID, _ message: RaftMessage, _ fields: PeerFields, at now: Instant) {
        raft.allowances[message.from] = (try? fields.value(of: .stallAllowance)).map {
            min(.nanoseconds(max($0, 0)), Starvation.maximumAllowance)
        }
        // A leader that asks for votes has restarted or stepped down.
        if case .requestVote = message.body, message.from == raft.leader { return }
        guard gossip?.isLarge == true, gossip?.member(source) != nil else { return }
        raft.allowances[message.from] = Overload.allowance
        managerWatch.heard(source, at: now)
    }

    /// Needs no timer: ``StallDetector`` wakes a manager often enough.
    mutating func probeSilentManagers(at now: Instant) -> [NodeEffect] {
        var effects: [NodeEffect] = []
        for id in managerWatch.takeDue(at: now) {
            // Followers do not talk to each other.
            guard raft.isLeader || raft.leader == nil || raft.leader == Self.memberID(of: id) else { continue }
            if let address = gossip?.member(id)?.contact.address { effects.append(.askHost(id, address)) }
        }
        return effects
    }
}
