import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

/// How agents learn whom managers have let in.
@Suite struct AdmittedNodesTests {
    private static let claim = LeaderClaim(epoch: 0, term: 3, nodeID: "m1")
    private var store = ObjectStore()
    private var dispatcher = Dispatcher(claim: claim, at: .zero)
    private var agent = AgentSession(nodeID: "w1", epoch: 0, seed: 1)

    init() {
        apply([
            .create(.cluster(Cluster(id: "c"))), .create(.node(Node(id: "w1"))), .create(.node(Node(id: "w2"))),
        ])
        _ = dispatcher.storeChanged(store, managers: ["m1"], at: .zero)
    }

    private mutating func apply(_ actions: [StoreAction]) {
        _ = store.apply(Transaction(actions: actions, time: Timestamp(nanoseconds: 0)), at: store.index + 1)
    }

    /// What w1 is told when a node joins.
    private mutating func admit(_ node: ObjectID) -> [DispatchMessage] {
        apply([.create(.node(Node(id: node)))])
        return dispatcher.storeChanged(store, managers: ["m1"], at: .zero)
            .filter { $0.node == "w1" }.map(\.message)
    }

    /// What the agent says goes to the leader, and the answers to the agent.
    private mutating func converse(_ effects: [AgentSession.Effect]) {
        for case .send(let message, _) in effects {
            let outcome = dispatcher.receive(message, from: "w1", store, managers: ["m1"], at: .zero)
            for answer in outcome.messages { _ = agent.receive(.received(answer.message, from: "m1"), at: .zero) }
        }
    }

    @Test mutating func `an agent is told of all nodes once, and then only of each that is let in`() {
        converse(agent.receive(.leaderKnown(Self.claim), at: .zero))
        #expect(agent.admitted == ["w1", "w2"])
        let news = admit("w3")
        guard case .update(let update)? = news.first, news.count == 1 else { return #expect(Bool(false), "\(news)") }
        #expect(update.admitted == ["w3"] && update.delta.isEmpty)
        // That step gets lost, which the next one shows.
        for message in admit("w4") { converse(agent.receive(.received(message, from: "m1"), at: .zero)) }
        #expect(agent.admitted == ["w1", "w2", "w3", "w4"])
    }

    @Test mutating func `an agent with one long session forgets the nodes whose certificates have expired`() throws {
        converse(agent.receive(.leaderKnown(Self.claim), at: .zero))
        for day in 1...500 {
            for message in admit("spot\(day)") { converse(agent.receive(.received(message, from: "m1"), at: .zero)) }
            var cluster = try #require(store.cluster)
            cluster.expel("spot\(day)", at: Timestamp(nanoseconds: 0) + .seconds(day * 24 * 3600))
            apply([.remove(.node, "spot\(day)"), .update(.cluster(cluster))])
            for sent in dispatcher.storeChanged(store, managers: ["m1"], at: .zero) where sent.node == "w1" {
                converse(agent.receive(.received(sent.message, from: "m1"), at: .zero))
            }
            let session = try #require(agent.session)
            converse([.send(.beat(session, version: agent.version), to: "m1")])
            #expect(agent.removed.isSuperset(of: (cluster.removedNodes ?? [:]).keys))
        }
        #expect(agent.removed.count < 320 && agent.admitted?.count ?? .max < 320)
    }

    @Test mutating func `a new node hears who leads, though another went that never had a session`() {
        apply([.remove(.node, "w2")])
        _ = dispatcher.storeChanged(store, managers: ["m1"], at: .zero)
        apply([.create(.node(Node(id: "w3")))])
        let sent = dispatcher.storeChanged(store, managers: ["m1"], at: .zero)
        #expect(sent == [Dispatcher.Outgoing(node: "w3", message: .leader(Self.claim))])
    }
}
