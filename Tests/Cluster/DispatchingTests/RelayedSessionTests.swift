import Dispatching
import SwarmCore
import SwarmModel
import Testing

/// An agent whose leader does not answer, though other managers may reach it.
@Suite struct RelayedSessionTests {
    private static let claim = LeaderClaim(epoch: 0, term: 3, nodeID: "m1")
    private let id = SessionID(leader: claim, number: 1)
    private var agent = AgentSession(nodeID: "w1", epoch: 0, seed: 1)
    private var now = Instant.zero

    init() throws {
        agent.candidates = ["m1", "m2"]
        let asked = agent.receive(.leaderKnown(Self.claim), at: now)
        try answer(asked, from: "m1")
    }

    /// The leader's answer to a question for a session.
    private mutating func answer(_ asked: [AgentSession.Effect], from source: ObjectID) throws {
        guard case .send(.open(let attempt, _, _, _), _)? = asked.first else {
            Issue.record("it did \(asked)")
            return
        }
        let update = AssignmentUpdate(
            session: id, base: .held(attempt: attempt), version: 1, delta: AssignmentDelta(), managers: ["m1", "m2"])
        _ = agent.receive(.received(.update(update), from: source), at: now)
        try #require(agent.session == id)
    }

    /// To whom it speaks after a second.
    private mutating func nextBeat() -> [ObjectID] {
        now = now + .seconds(1)
        return agent.receive(.deadlineReached, at: now).compactMap { effect -> ObjectID? in
            guard case .send(.beat, let manager) = effect else { return nil }
            return manager
        }
    }

    /// What it does when its leader was silent for so long that the session ends.
    private mutating func loseSession() -> [AgentSession.Effect] {
        for _ in 0..<2 { _ = nextBeat() }
        now = now + .seconds(1)
        return agent.receive(.deadlineReached, at: now)
    }

    @Test mutating func `a session outlives the way to its leader, and goes back to it`() {
        #expect(nextBeat() == ["m1"])
        #expect(nextBeat() == ["m1", "m2"], "one beat was not answered")
        for _ in 0..<10 {
            _ = agent.receive(.received(.beatAnswered(id), from: "m2"), at: now)
            #expect(nextBeat() == ["m1", "m2"])
        }
        #expect(agent.session == id)
        let reported = agent.receive(.statuses(["t1": TaskStatus(state: .running)]), at: now)
        guard case .send(.statuses, to: "m2")? = reported.first else { return #expect(Bool(false), "\(reported)") }
        _ = agent.receive(.received(.beatAnswered(id), from: "m1"), at: now)
        #expect(nextBeat() == ["m1"])
    }

    @Test mutating func `who seeks its leader tells other managers whom it follows, and hears it through them`() throws {
        // Silence for so long ends the session.
        for _ in 0..<3 { _ = nextBeat() }
        #expect(agent.session == nil)
        var asked: [AgentSession.Effect] = []
        for _ in 0..<8 where !asked.contains(where: { if case .send(_, to: "m2") = $0 { true } else { false } }) {
            now = agent.nextDeadline ?? now
            asked = agent.receive(.deadlineReached, at: now)
        }
        guard case .send(.open(_, _, let unanswered, _), to: "m2")? = asked.first else {
            return #expect(Bool(false), "\(asked)")
        }
        #expect(unanswered == Self.claim)
        try answer(asked, from: "m2")
        #expect(agent.session == id)
    }

    @Test mutating func `nobody is to pass on what the leader was not asked itself`() throws {
        let first = loseSession()
        try answer(first, from: "m1")
        let asked = loseSession()
        guard case .send(.open(_, _, let unanswered, _), to: "m2")? = asked.first else {
            return #expect(Bool(false), "\(asked)")
        }
        #expect(unanswered == nil)
    }

    @Test mutating func `a manager that is heard again says who leads, and that one is asked at once`() {
        let healed = now + .seconds(60)
        while let due = agent.nextDeadline, due < healed {
            now = due
            _ = agent.receive(.deadlineReached, at: now)
        }
        now = healed
        agent.managerReturned("m2", audience: 1, at: now)
        now = agent.nextDeadline ?? now
        let asked = agent.receive(.deadlineReached, at: now)
        guard case .send(.open(_, _, let unanswered, _), to: "m2")? = asked.first else {
            return #expect(Bool(false), "\(asked)")
        }
        #expect(unanswered == nil, "that the leader did not answer was no news while nobody did")
        let next = agent.receive(.received(.notLeader(Self.claim), from: "m2"), at: now)
        guard case .send(.open, to: "m1")? = next.first else { return #expect(Bool(false), "\(next)") }
    }
}
