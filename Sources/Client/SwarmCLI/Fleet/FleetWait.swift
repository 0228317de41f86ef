import HostSystem
import SwarmCore

/// Waits for a condition while daemons restart and managers elect a leader.
struct FleetWait: Sendable {
    static let flag: Flag = Flag(
        "timeout", .positiveDuration, "Longest wait for a node to become ready (ns|us|ms|s|m|h)", default: defaultLimit)
    private static let defaultLimit: String = "3m"
    private static let attemptTimeout: Duration = .seconds(150)
    private static let pollInterval: Duration = .milliseconds(500)

    private let limit: Duration

    init(_ invocation: Invocation) throws(SwarmError) {
        limit = .nanoseconds(try GoDuration.parse(invocation.flag("timeout") ?? Self.defaultLimit))
    }

    /// Repeats `attempt` until it does not throw. After the limit, its last error is the reason.
    func retry<Value: Sendable>(_ attempt: @escaping @Sendable () async throws -> Value) async throws -> Value {
        let deadline: Instant = StackClock.now + limit
        while true {
            let result: Result<Value, any Error>? = await Deadline.value(within: Self.attemptTimeout) {
                do { return .success(try await attempt()) } catch { return .failure(error) }
            }
            do { return try (result ?? .failure(CommandFailure("the daemon did not answer"))).get() } catch {
                guard StackClock.now < deadline else {
                    throw CommandFailure("after \(GoDuration.format(limit.wholeNanoseconds)): \(Self.text(of: error))")
                }
            }
            try await Task.sleep(for: Self.pollInterval)
        }
    }

    static func text(of error: any Error) -> String {
        (error as? CommandFailure)?.message ?? (error as? SwarmError)?.message ?? "\(error)"
    }
}
