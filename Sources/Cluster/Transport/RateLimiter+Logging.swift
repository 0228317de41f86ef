import NIOCore
import SwarmCore

extension RateLimiter {
    /// Lets each thing be said once a minute. More topics than these in a minute: somebody is inventing them.
    static let logTopics = RateLimiter(burst: 1, interval: .seconds(60), keysMax: 1024)

    /// Whether to say it now.
    mutating func admits(_ topic: String) -> Bool {
        admits(topic, at: Instant(nanoseconds: Int64(NIODeadline.now().uptimeNanoseconds)))
    }
}
