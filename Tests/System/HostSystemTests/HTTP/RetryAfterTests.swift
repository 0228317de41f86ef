import HostSystem
import NIOHTTP1
import SwarmCore
import Testing

@Suite struct RetryAfterTests {
    @Test func `Retry-After is seconds or a date, and the waits of one request are limited`() throws {
        let now = try #require(Timestamp("2030-11-06T08:49:30Z"))
        func wait(_ headers: HTTPHeaders) -> Duration? { RetryAfter.demanded(by: headers, now: now) }
        #expect(wait(["Retry-After": "120"]) == .seconds(120))
        #expect(wait(["Retry-After": "Wed, 06 Nov 2030 08:49:37 GMT"]) == .seconds(7))
        #expect(wait(["Retry-After": "Sun, 06 Feb 1994 08:49:37 GMT"]) == .zero)
        #expect(
            wait(["Retry-After": "Sun, 06 Feb 1994 08:49:37 GMT", "Date": "Sun, 06 Feb 1994 08:49:35 GMT"])
                == .seconds(2))
        for value in ["", "-1", "soon", "99999999999999999999"] { #expect(wait(["Retry-After": value]) == nil) }
        var waits = RetryAfter()
        #expect(waits.delay(demanded: .zero, backoff: .seconds(1)) == .seconds(1))
        #expect(waits.delay(demanded: .seconds(40), backoff: .seconds(1)) == .seconds(40))
        #expect(waits.delay(demanded: .seconds(40), backoff: .seconds(1)) == nil)
    }
}
