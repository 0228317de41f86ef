import Consensus
import Dispatching
import Membership
import SwarmCore
import SwarmModel

/// A member whose daemon is silent, as seen from its host: the kernel there answers for a daemon that was stopped, is
/// being replaced, or hangs, and the containers beside it go on serving.
struct HostWatch: Sendable {
    var address: PeerAddress
    var askAt: Instant
    var answeredAt: Instant?
    /// Questions without an answer in time since the last answer.
    var silences = 0
    var hasRefused = false
    /// Since gossip has given the member up.
    var givenUpAt: Instant?

    /// One question may be lost on its way, or its verdict overtake a later answer that waits for this node.
    var isSilent: Bool { silences > 1 }
}

/// Gossip hears daemons, not machines. Before it withdraws a silent node's tasks, this node asks whether the machine
/// is there: a connection that is accepted or refused says so, and only questions without an answer are a death. Time
/// without an answer is not: on a machine that has more to do than it can, questions and answers wait for this node.
extension NodeMachine {
    /// Between two questions.
    static let hostAskInterval: Duration = .milliseconds(250)
    /// A machine that is there answers within this time.
    package static let hostAnswerMax: Duration = .milliseconds(500)
    /// A host whose daemon is away for longer is lost whatever its kernel says: its leader has replaced the tasks by
    /// then. Time without a leader does not count.
    static let hostPatience: Duration = .seconds(60)

    var nextHostDeadline: Instant? {
        hosts.values.map { watch in
            watch.givenUpAt.map { min(watch.askAt, $0 + Self.hostPatience) } ?? watch.askAt
        }.min()
    }

    /// Members whose machine is there and whose daemon is not.
    var absentNodes: Set<ObjectID> {
        Set(hosts.filter { $0.value.givenUpAt != nil }.keys)
    }

    mutating func suspected(_ member: Member, at now: Instant) -> [NodeEffect] {
        guard member.id != nodeID, hosts[member.id] == nil, !deadNodes.contains(member.id) else { return [] }
        hosts[member.id] = HostWatch(address: member.contact.address, askAt: now + Self.hostAskInterval)
        return [.askHost(member.id, member.contact.address)]
    }

    /// Gossip gave the member up. It is lost once its machine is silent, too.
    mutating func givenUp(_ member: Member, at now: Instant, _ time: Timestamp) -> [NodeEffect] {
        let effects = suspected(member, at: now)
        guard let watch = hosts[member.id], !watch.isSilent else {
            return effects + lost(member.id, hasLeft: false, at: now, time)
        }
        if watch.givenUpAt == nil { hosts[member.id]?.givenUpAt = now }
        return effects
    }

    mutating func hostProbed(_ id: ObjectID, _ answer: HostAnswer, at now: Instant, _ time: Timestamp) -> [NodeEffect] {
        if managerWatch.receive(answer, from: id) { raft.allowances[Self.memberID(of: id)] = nil }
        guard answer != .silent else { return hostSilent(id, at: now, time) }
        hosts[id]?.hasRefused = answer == .refused
        if answer == .refused, overload.allowance > .zero { manager?.nodesToCheck.insert(id) }
        hostAnswered(id, at: now)
        return answer == .refused ? extendLeases(by: id, from: vouched.timeOfRefusal, at: now) : []
    }

    private mutating func hostAnswered(_ id: ObjectID, at now: Instant) {
        hosts[id]?.answeredAt = now
        hosts[id]?.silences = 0
        // In a large swarm all nodes ask all suspects, so those that answer take turns.
        let pause = min(Self.hostAskInterval * 2 * hosts.count, .seconds(10))
        if gossip?.isLarge == true { hosts[id]?.askAt = now + pause }
    }

    private mutating func hostSilent(_ id: ObjectID, at now: Instant, _ time: Timestamp) -> [NodeEffect] {
        // A later question was answered before.
        guard let watch = hosts[id], watch.answeredAt.map({ now - $0 > Self.hostAnswerMax }) ?? true else { return [] }
        hosts[id]?.silences += 1
        guard watch.givenUpAt != nil, hosts[id]?.isSilent == true else { return [] }
        return lost(id, hasLeft: false, at: now, time)
    }

    mutating func watchHosts(at now: Instant, time: Timestamp) -> [NodeEffect] {
        var effects: [NodeEffect] = []
        for id in hosts.keys.sorted() {
            guard let watch = hosts[id] else { continue }
            if watch.givenUpAt != nil, session.session == nil { hosts[id]?.givenUpAt = now }
            if let givenUpAt = hosts[id]?.givenUpAt, now - givenUpAt >= Self.hostPatience {
                effects += lost(id, hasLeft: false, at: now, time)
            } else if watch.askAt <= now {
                let delay = gossip?.delay ?? .zero
                hosts[id]?.askAt = now + Self.hostAskInterval + delay * 2
                effects.append(.askHost(id, watch.address))
            }
        }
        return effects
    }
}
