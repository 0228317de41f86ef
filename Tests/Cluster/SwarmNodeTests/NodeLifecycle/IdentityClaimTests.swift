import SwarmCore
import SwarmNode
import Testing

@Suite struct IdentityClaimTests {
    private func claim(_ seconds: Int, moved: Bool, _ number: UInt64, served: Int = -500) -> IdentityClaim {
        IdentityClaim(
            since: Timestamp(nanoseconds: 0) + .seconds(seconds),
            servedUntil: Timestamp(nanoseconds: 0) + .seconds(served), hasMoved: moved,
            number: number)
    }

    @Test(arguments: [0, 1, 60, 61], 0..<4) func `exactly one of two machines gives up`(gap: Int, moves: Int) {
        let (first, second) = (claim(0, moved: moves & 1 != 0, 2), claim(gap, moved: moves & 2 != 0, 1))
        #expect(first.yields(to: second) != second.yields(to: first))
        #expect(!first.yields(to: first))
    }

    @Test func `an old copy that boots just before the original gives up`() {
        let (copy, original) = (claim(0, moved: false, 1), claim(5, moved: true, 2, served: -10))
        #expect(copy.yields(to: original) && !original.yields(to: copy))
        #expect(claim(30, moved: true, 3, served: 20).yields(to: copy))
    }

    @Test func `the address decides only between machines that started together`() {
        #expect(claim(0, moved: true, 1).yields(to: claim(5, moved: false, 2)))
        #expect(!claim(0, moved: true, 1).yields(to: claim(3600, moved: false, 2)))
    }
}
