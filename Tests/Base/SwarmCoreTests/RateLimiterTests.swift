import SwarmCore
import Testing

@Suite struct RateLimiterTests {
    @Test func `each key has a burst, and then one event in an interval`() {
        var limiter = RateLimiter(burst: 3, interval: .seconds(2))
        func admitted(_ key: String, at second: Int) -> Int {
            (0..<10).count { _ in limiter.admits(key, at: .zero + .seconds(second)) }
        }
        let counts: [Int] = [admitted("a", at: 0), admitted("b", at: 0), admitted("a", at: 1), admitted("a", at: 2)]
        #expect(counts == [3, 3, 0, 1])
        limiter.forget("a")
        let afterForgetting: Int = admitted("a", at: 2)
        #expect(afterForgetting == 3)
    }

    @Test(arguments: [(RateLimiter.Overflow.share, 30, 101), (.refuse, 0, 100)])
    func `memory is bounded`(_ overflow: RateLimiter.Overflow, _ extra: Int, _ stored: Int) {
        var limiter = RateLimiter(burst: 30, interval: .seconds(1), keysMax: 100, overflow: overflow)
        let admitted: Int = (0..<300).count { limiter.admits("\($0)", at: .zero) }
        #expect(admitted == 100 + extra)
        #expect(limiter.keyCount == stored)
        let isAdmittedLater: Bool = limiter.admits("new", at: .zero + .seconds(60))
        #expect(isAdmittedLater && limiter.keyCount == 1)
    }
}
