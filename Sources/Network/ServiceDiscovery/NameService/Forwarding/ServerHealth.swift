package import SwarmCore

/// The recent behavior of one upstream server, so that a dead server does not delay every query.
///
/// A silent server is still queried first. It only gets less time, and any response restores its full priority.
package struct ServerHealth: Sendable {
    /// The least time that a silent server gets: the silence may concern only one name.
    static let shortWait = Duration.milliseconds(200)
    /// The head start of a server that has ignored ``deadAfterQueries`` queries in a row.
    static let deadHeadStart = Duration.milliseconds(50)
    static let deadAfterQueries = 4

    /// When the oldest query since the last response was sent.
    private var silentSince: Instant?
    private var unanswered = 0
    /// The slowest recent response; it decays with each faster one.
    private var latency = Duration.zero

    package init() {}

    package mutating func recordQuery(at now: Instant) {
        silentSince = silentSince ?? now
        unanswered = min(unanswered + 1, Self.deadAfterQueries)
    }

    package mutating func recordResponse(after elapsed: Duration) {
        (silentSince, unanswered) = (nil, 0)
        latency = max(elapsed, latency * 7 / 8)
    }

    package func priority(_ options: ForwardingOptions, at now: Instant) -> ServerPriority {
        var priority = options.priority
        priority.headStart = min(max(priority.headStart, latency * 2), priority.negativeWait)
        guard let silentSince, now - silentSince >= priority.headStart else { return priority }
        let wait = min(max(Self.shortWait, latency * 2), ForwardingOptions().priority.headStart, priority.headStart)
        priority.headStart = unanswered < Self.deadAfterQueries ? wait : Self.deadHeadStart
        if now - silentSince >= priority.negativeWait { priority.negativeWait = wait }
        return priority
    }
}
