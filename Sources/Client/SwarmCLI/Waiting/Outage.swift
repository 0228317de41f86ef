import SwarmCore

/// Carries a wait through an election, a busy manager or a restart of the daemon.
struct Outage: Sendable {
    static let limit: Duration = .seconds(120)

    private var start: Instant?

    /// Whether to ask again after this error.
    mutating func retries(after error: SwarmError, at now: Instant) -> Bool {
        let since: Instant = start ?? now
        start = since
        return Self.isTemporary(error) && now - since < Self.limit
    }

    /// A request that timed out on a manager has the status 500, and so no code.
    static func isTemporary(_ error: SwarmError) -> Bool {
        [.unavailable, .notLeader, .deadlineExceeded, .unknown].contains(error.code)
    }

    /// Repeats a read until it is answered, for no longer than the limit or until `deadline`.
    static func outlast<Value>(
        _ console: Console, until deadline: Instant? = nil, _ read: () async throws -> Value
    ) async throws -> Value {
        var outage: Outage = Outage()
        while true {
            do { return try await read() } catch let error as SwarmError where isTemporary(error) {
                let (now, isFirst): (Instant, Bool) = (StackClock.now, outage.start == nil)
                guard outage.retries(after: error, at: now), now <= deadline ?? now, !Interrupt.happened else {
                    throw CommandFailure(
                        "stopped waiting, and the result is unknown: \(error.description)",
                        status: Interrupt.happened ? StackStatus.interrupted : 1)
                }
                if isFirst {
                    console.complain("Still waiting, although no manager answers: \(error.message.printable)")
                }
                try await Task.sleep(for: .milliseconds(500))
            }
        }
    }
}
