import SwarmCore
import Testing

@testable import SwarmCLI

struct ImageDateTests {
    @Test func `an image without a date has no age`() {
        let now = Timestamp(wholeSeconds: 100)
        #expect(Age.text(since: Timestamp(wholeSeconds: Timestamp.zero.seconds), now: now) == "N/A")
        #expect(Age.text(since: Timestamp(wholeSeconds: 70), now: now) == "30 seconds ago")
        #expect(Age.text(since: Timestamp(wholeSeconds: .max), now: now) == "Less than a second ago")
    }
}
