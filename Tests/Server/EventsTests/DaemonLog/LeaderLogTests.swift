import Events
import Testing

@Suite struct LeaderLogTests {
    private let leader = LeaderLog.Leader(id: "id2", hostname: "node2", isThisNode: false)

    @Test func `each election and each loss is logged once`() {
        var log = LeaderLog()
        let terms: [UInt64?] = [nil, 1, 1, nil, nil, 3, 4, 4]
        let entries = terms.compactMap { log.observe(term: $0, isManager: true) { leader } }
        #expect(entries.map(\.event) == ["leader.elected", "leader.lost", "leader.elected", "leader.elected"])
        #expect(
            entries.last?.fields == [
                "event": "leader.elected", "leader.id": "id2", "leader.name": "node2", "term": "4",
            ])
    }

    @Test func `an election is logged as soon as the leader's ID is known`() {
        var log = LeaderLog()
        #expect(log.observe(term: 2, isManager: true) { nil } == nil)
        #expect(log.observe(term: 2, isManager: true) { leader }?.event == "leader.elected")
    }

    @Test func `a demoted manager does not report a lost leader`() {
        var log = LeaderLog()
        #expect(log.observe(term: 2, isManager: true) { leader } != nil)
        #expect(log.observe(term: nil, isManager: false) { nil } == nil)
    }
}
