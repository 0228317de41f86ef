import Execution
import Testing

@Suite struct LayerGrowthTests {
    /// Those of the last measurement, on a disk with a reserve of 100.
    private func culprits(_ steps: (free: Int64, layers: [String: Int64?])...) -> [String] {
        var growth = LayerGrowth()
        return steps.map { growth.record(free: $0.free, reserve: 100, layers: $0.layers) }.last ?? []
    }

    @Test func `only layers that have taken the lost space are blamed`() {
        let start: (Int64, [String: Int64?]) = (200, ["database": 5000, "slow": nil])
        #expect(culprits(start, (20, ["database": 5015, "new": 165])) == ["new"])
        #expect(culprits(start, (20, ["database": 5000, "a": 60, "b": 60, "c": 60])) == ["a", "b", "c"])
        #expect(culprits(start, (0, ["database": 5030, "slow": 900])) == [])
        #expect(culprits(start, (30, ["new": 170]), (24, ["new": 176])) == ["new"])
    }

    @Test func `a job may use most of the reserve`() {
        #expect(culprits((900, [:]), (25, ["job": 875])) == [])
        #expect(culprits((900, [:]), (40, ["job": 860]), (10, ["job": 860, "other": 30])) == [])
    }

    @Test func `a database is not blamed for a disk that something else has filled`() {
        #expect(culprits((900, ["database": 500]), (150, ["database": 500]), (10, ["database": 640])) == [])
        #expect(culprits((105, ["database": 500]), (10, ["database": 595])) == [])
    }

    @Test func `measurements get closer towards the limit, and never miss it`() {
        var growth = LayerGrowth()
        #expect(growth.isOutdated(atFree: 200))
        _ = growth.record(free: 200, reserve: 100, layers: [:])
        #expect(!growth.isOutdated(atFree: 151) && growth.isOutdated(atFree: 150))
        _ = growth.record(free: 26, reserve: 100, layers: [:])
        #expect(!growth.isOutdated(atFree: 25) && growth.isOutdated(atFree: 24))
    }
}
