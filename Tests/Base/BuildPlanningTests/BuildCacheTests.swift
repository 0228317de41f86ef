import SwarmCore
import Testing

@testable import BuildPlanning

struct BuildCacheTests {
    /// The caches are named by their place, which is also their age: 0 was used first.
    private func surplus(_ sizes: [Int64], above limit: Int64, busy: Int? = nil) -> [String] {
        let all = sizes.enumerated().map {
            BuildCache(name: "\($0)", bytes: $1, lastUse: Timestamp(nanoseconds: Int64($0)), isInUse: $0 == busy)
        }
        return BuildCache.surplus(of: all, above: limit).map(\.name)
    }

    @Test func `the least recently used caches go until the rest fit`() {
        #expect(surplus([5, 5, 5], above: 15).isEmpty)
        #expect(surplus([5, 5, 5], above: 10) == ["0"])
        #expect(surplus([5, 5, 5], above: 10, busy: 0) == ["1"])
        #expect(surplus([5, 0], above: 0) == ["0", "1"])
    }

    @Test func `a cache that alone is too large pushes no other one out`() {
        #expect(surplus([2, 25], above: 20) == ["1"])
        #expect(surplus([2, 25], above: 20, busy: 1).isEmpty)
    }

    @Test func `added hosts are checked`() throws {
        var options = BuildOptions()
        options.extraHosts = ["a:10.0.0.1", "b=[fd00::1]"]
        #expect(try options.hostLines() == ["10.0.0.1\ta", "fd00::1\tb"])
        options.extraHosts = ["a\nb:10.0.0.1"]
        #expect(refusal { try options.hostLines() }.contains("write NAME:ADDRESS"))
    }
}
