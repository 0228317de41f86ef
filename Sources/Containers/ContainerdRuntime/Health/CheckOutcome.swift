import SwarmCore

/// What came of the command of a health check or a readiness probe.
package enum CheckOutcome: Sendable, Equatable {
    case exited(CommandResult)
    /// The command was still running after its timeout.
    case timedOut
    /// The container cannot run the command, for example because the program is missing.
    case cannotStart(String)
    /// The node failed to run the command or to learn its result, which says nothing about the container.
    case unknown(String)

    init(failure error: SwarmError) {
        let isContainerFault: Bool =
            error.rpc?.isProcessRefused ?? [.conflict, .invalidArgument].contains(error.code)
        self = isContainerFault ? .cannotStart(error.description) : .unknown(error.description)
    }
}

/// Enforces the timeout of a check whose process has started.
struct CheckTimer: Sendable {
    /// Time is counted in steps, so a node that was frozen uses up only one of them.
    private static let step: Duration = .milliseconds(250)
    /// How long containerd may take to report the exit of a process that is gone.
    private static let reportTimeout: Duration = .seconds(10)

    let timeout: Duration
    /// Whether the delay is the command's own, and not containerd's.
    let isRunning: @Sendable () async -> Bool

    /// Returns the outcome of `work` if it comes in time. Does not cancel `work`.
    func outcome(of work: Task<CheckOutcome, Never>) async -> CheckOutcome {
        let (outcomes, sink) = AsyncStream<CheckOutcome>.makeStream(bufferingPolicy: .bufferingOldest(1))
        Task { sink.yield(await work.value) }
        let timer: Task<Void, any Error> = Task { sink.yield(try await expire()) }
        defer { timer.cancel() }
        for await outcome in outcomes { return outcome }
        return .unknown("the check was cancelled")
    }

    private func expire() async throws -> CheckOutcome {
        var remaining: Duration = timeout
        while remaining > .zero {
            try await Task.sleep(for: min(remaining, Self.step))
            remaining -= Self.step
        }
        if await isRunning() { return .timedOut }
        try await Task.sleep(for: Self.reportTimeout)
        return .unknown("containerd did not report the command's exit")
    }
}
