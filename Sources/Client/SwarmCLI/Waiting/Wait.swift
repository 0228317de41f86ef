import SwarmCore

/// The loop of every command that waits for the swarm. It owns the pace, the deadline, outages and Ctrl-C.
final class Wait {
    /// What a look at the swarm has left open.
    struct Pending {
        /// The wait gives up if `explain` shows that one of these cannot get there.
        var subjects: [WaitSubject] = []
        /// Whether data moves. That ends by itself, so only a limit that the user has set ends the wait.
        var isMovingData: Bool = false
        /// Turns the reason for giving up into the command's error.
        var words: (String) async throws -> String
    }

    struct Limit {
        let duration: Duration
        var flag: String?

        /// The value of a flag with a default. It is nil for 0, which means no limit.
        static func of(flag: String, standard: String, _ invocation: Invocation) throws(SwarmError) -> Limit? {
            let nanoseconds: Int64 = try GoDuration.parse(invocation.flag(flag) ?? standard)
            return nanoseconds == 0 ? nil : Limit(duration: .nanoseconds(nanoseconds), flag: flag)
        }
    }

    let invocation: Invocation
    let limit: Limit?
    private(set) var watch: WaitWatch
    /// Stack verbs tell a timeout from a failure by their status.
    private let isForStack: Bool
    private var deadline: Instant?
    private var display: ProgressDisplay

    init(_ invocation: Invocation, limit: Limit? = nil, isForStack: Bool = false) {
        self.invocation = invocation
        self.limit = limit
        self.isForStack = isForStack
        watch = WaitWatch(invocation.client)
        deadline = limit.map { StackClock.now + $0.duration }
        display = ProgressDisplay(isTerminal: invocation.console.isTerminal, columns: invocation.console.columns)
    }

    var isOverdue: Bool { deadline.map { StackClock.now >= $0 } == true }

    /// A slow manager, which may also run the awaited tasks, is asked less often.
    static func pause(after read: Duration) -> Duration { min(max(read * 4, .milliseconds(200)), .seconds(1)) }

    /// Repeats `look` until it leaves nothing open. It throws whenever the wait ends before that.
    func until(_ look: () async throws -> Pending?) async throws {
        Interrupt.watch()
        defer { Interrupt.ignore() }
        invocation.console.flush()
        while true {
            let began: Instant = StackClock.now
            guard let open = try await Outage.outlast(invocation.console, until: deadline, look) else { return }
            if Interrupt.happened {
                throw CommandFailure(try await open.words("the wait was interrupted"), status: StackStatus.interrupted)
            }
            let obstacle: String? = await watch.reasonToStop(waitingFor: open.subjects)
            if let obstacle, !open.isMovingData { throw try await failure(obstacle, open) }
            if let limit, limit.flag.map(invocation.flags.isSet) != true,
                open.isMovingData || !watch.volumeProgress.operations.isEmpty
            {
                deadline = StackClock.now + limit.duration
            }
            if let limit, isOverdue {
                let time: String =
                    limit.flag.flatMap(invocation.flag) ?? GoDuration.format(limit.duration.wholeNanoseconds)
                let reason: String = (limit.flag.map { "--" + $0 } ?? "the time limit") + " (\(time)) has expired"
                throw try await failure(reason, open, status: StackStatus.timedOut)
            }
            try await Task.sleep(for: Self.pause(after: StackClock.now - began))
        }
    }

    /// The error of a wait that gives up, with what `explain` knows.
    func failure(_ reason: String, _ open: Pending, status: Int32 = StackStatus.unsettled) async throws
        -> CommandFailure
    {
        await watch.failure(try await open.words(reason), about: open.subjects, status: isForStack ? status : 1)
    }

    func show(_ lines: [ProgressLine]) {
        guard !invocation.isOn("quiet") else { return }
        invocation.console.write(display.show(lines))
        invocation.console.flush()
    }

    /// Runs one of several waits, and returns why it has failed. Ctrl-C ends them all.
    static func problem(of body: () async throws -> Void) async throws -> String? {
        do { try await body() } catch let failure as CommandFailure where failure.status != StackStatus.interrupted {
            return failure.message
        }
        return nil
    }
}
