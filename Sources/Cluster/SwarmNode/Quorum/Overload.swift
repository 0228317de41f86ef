import Consensus
import Dispatching
import Membership
import SwarmCore
import SwarmModel

/// How late the swarm has been recently. Silence then says less, and repeating a message adds to the load.
///
/// A delay counts only once it has happened twice. A single one may have been a migration or a snapshot of a machine.
struct Overload: Sendable {
    static let maximumAllowance: Duration = .seconds(10)
    static let memory: Duration = .seconds(30)
    /// Delays under load vary widely, so the next one may be many times as long as those so far.
    private static let factor: Int = 16

    /// How much longer a node may be silent, unless there is other evidence of its failure.
    private(set) var allowance: Duration = .zero
    /// Shorter delays are ignored.
    private let threshold: Duration
    /// Oldest first. They end at least `threshold` apart, which limits their number.
    private var delays: [(length: Duration, end: Instant)] = []

    init(threshold: Duration) { self.threshold = threshold }

    /// One pause makes many timers and answers late, so delays that overlap count as one.
    mutating func record(_ length: Duration, endingAt end: Instant) {
        guard length > threshold else { return }
        if let last = delays.last, end - last.end < length {
            delays[delays.count - 1].length = max(last.length, length)
        } else {
            delays.append((length, end))
        }
        update()
    }

    mutating func expire(at now: Instant) {
        guard let first = delays.first, now - first.end > Self.memory else { return }
        delays.removeAll { now - $0.end > Self.memory }
        update()
    }

    private mutating func update() {
        let repeated: Duration = delays.map(\.length).sorted().dropLast().last ?? .zero
        allowance = min(repeated * Self.factor, Self.maximumAllowance)
    }
}

extension NodeMachine {
    /// Must precede the events of a step, whose timeouts depend on it.
    mutating func updateAllowances(stall: Duration?, at now: Instant) {
        starvation.record(stall, at: now)
        raft.allowances[raft.id] = starvation.allowance
        if let delay = gossip?.takeDelay() { overload.record(delay.length, endingAt: delay.end) }
        if let stall { overload.record(stall, endingAt: now) }
        overload.expire(at: now)
        lateness.step(stall: stall, at: now)
        let allowance: Duration = overload.allowance
        raft.readAllowance = allowance
        manager?.dispatcher.allowance = allowance
        // Waiting delays no failover, because a new leader announces itself.
        let leader: ObjectID = session.leader?.nodeID ?? ""
        let waits: Bool = allowance > .zero && !deadNodes.contains(leader) && hosts[leader]?.hasRefused != true
        session.allowance = waits ? allowance : .zero
    }

    /// The extra time that this manager asks of the others, which may not have noticed its load.
    var requestedAllowance: Duration? {
        lateness.own.allowance > starvation.allowance ?? .zero ? lateness.own.allowance : starvation.allowance
    }

    mutating func updateAllowance(of source: ObjectID, _ message: RaftMessage, _ fields: PeerFields, at now: Instant) {
        let requested: Duration? = (try? fields.value(of: .stallAllowance)).map {
            min(.nanoseconds(max($0, 0)), Overload.maximumAllowance)
        }
        raft.allowances[message.from] = requested
        // A leader that asks for votes has restarted or stepped down.
        if case .requestVote = message.body, message.from == raft.leader { return }
        let allowance: Duration = max(requested ?? .zero, lateness.allowance(for: source))
        guard allowance > .zero, gossip?.member(source) != nil else { return }
        raft.allowances[message.from] = allowance
        managerWatch.heard(source, at: now)
    }

    /// Gossip seldom probes the leader of a large swarm, so a worker learns of its load from the heartbeats' answers.
    mutating func measureHeartbeat(_ event: AgentSession.Event, _ effects: [AgentSession.Effect], at now: Instant) {
        if case .received(.beatAnswered, _) = event, let sentAt = beatSentAt.take() {
            overload.record(now - sentAt, endingAt: now)
            if let leader = session.leader?.nodeID { lateness.noteAnswer(of: leader, after: now - sentAt, at: now) }
        }
        for case .send(.beat, _) in effects { beatSentAt = now }
    }

    /// Needs no timer: ``StallDetector`` wakes a manager often enough.
    mutating func probeSilentManagers(at now: Instant) -> [NodeEffect] {
        var effects: [NodeEffect] = []
        for id in managerWatch.takeDue(at: now) {
            // Followers do not talk to each other.
            guard raft.isLeader || raft.leader == nil || raft.leader == Self.memberID(of: id) else { continue }
            guard raft.allowances[Self.memberID(of: id)] != nil else { continue }
            if let address = gossip?.member(id)?.contact.address { effects.append(.askHost(id, address)) }
        }
        return effects
    }
}
