import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

@Suite struct LateJoinTests {
    @Test(arguments: [true, false]) func `a node's silence counts from its join`(isCommitted: Bool) {
        var store = ObjectStore()
        var dispatcher = Dispatcher(claim: LeaderClaim(epoch: 0, term: 3, nodeID: "m1"), at: .zero)
        func add(_ node: String, at now: Instant) {
            _ = store.apply(Transaction(actions: [.create(.node(Node(id: node)))], time: .zero), at: store.index + 1)
            _ = dispatcher.storeChanged(store, managers: ["m1"], at: now)
        }
        add("m1", at: .zero)
        let join = Instant.zero + .seconds(3600)
        if isCommitted { add("w1", at: join) } else { _ = dispatcher.countSilent(["w1"], at: join) { _ in .unknown } }
        #expect(dispatcher.presence(of: "w1", .unknown, at: join + .seconds(1)) == .unknown)
        #expect(dispatcher.presence(of: "w1", .unknown, at: join + .seconds(31)) == .silent)
    }
}
