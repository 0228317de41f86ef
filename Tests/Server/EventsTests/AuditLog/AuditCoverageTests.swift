import Events
import Testing

@Suite struct AuditCoverageTests {
    private func coverage(_ sequences: some Sequence<UInt64>) -> AuditCoverage {
        var coverage = AuditCoverage()
        for sequence in sequences { coverage.insert(AuditPosition(stream: "s", sequence: sequence)) }
        return coverage
    }

    @Test func `the order of arrival does not matter`() {
        #expect(coverage([5, 1, 3, 2, 4, 9, 3]) == coverage([1, 2, 3, 4, 5, 9]))
        let held = coverage([9, 2, 3])
        #expect((0...10).filter { held.contains($0, of: "s") } == [2, 3, 9])
        #expect(!held.contains(2, of: "other"))
    }

    @Test func `a record covers the entries without a record before it`() {
        var held = coverage([1, 6, 20])
        held.insert(AuditPosition(stream: "s", sequence: 10, after: 1))
        #expect(held == coverage(Array(1...10) + [20]))
        #expect(held.covers(coverage(2...9)))
        #expect(!held.covers(coverage(10...11)))
    }

    @Test func `too many gaps close the oldest`() {
        let held = coverage((1...UInt64(AuditCoverage.rangesMax + 1)).map { $0 * 10 })
        #expect(held.contains(15, of: "s"))
        #expect(!held.contains(25, of: "s"))
    }
}
