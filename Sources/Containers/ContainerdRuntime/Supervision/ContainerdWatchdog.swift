/// Decides when a containerd that does not answer is reported, and when it is restarted.
///
/// It counts ticks and reads no clock, so the time for which the whole node was frozen does not count.
struct ContainerdWatchdog: Sendable {
    /// What happened since the previous tick.
    enum Observation: Sendable {
        case answered
        /// No answer, and all of its threads are asleep or stopped.
        case idle
        /// No answer, and a thread is running, or waiting for a processor or a disk.
        case busy
        /// No answer from a containerd that is starting, is not ours, or cannot be examined.
        case unknown
    }

    enum Effect: Sendable { case reportUnresponsive, restart, reportRecovered }

    static let tick: Duration = .seconds(2)
    private static let ticksUntilReport: Int = 3
    /// 5 minutes while it is busy, and 30 seconds while it is idle.
    private static let scoreUntilRestart: Int = 150
    private static let idleScore: Int = 10
    /// Each restart doubles the wait before the next one, until containerd has answered for 10 minutes.
    private static let doublingsMax: Int = 5
    private static let ticksUntilStable: Int = 300

    private var silentTicks: Int = 0
    private var answeredTicks: Int = 0
    private var score: Int = 0
    private var doublings: Int = 0

    var isResponsive: Bool { silentTicks < Self.ticksUntilReport }

    mutating func receive(_ observation: Observation) -> Effect? {
        switch observation {
        case .answered:
            let wasResponsive: Bool = isResponsive
            (silentTicks, score) = (0, 0)
            answeredTicks += 1
            if answeredTicks >= Self.ticksUntilStable { doublings = 0 }
            return wasResponsive ? nil : .reportRecovered
        case .idle: score += Self.idleScore
        case .busy: score += 1
        case .unknown: break
        }
        silentTicks += 1
        if silentTicks == Self.ticksUntilReport {
            answeredTicks = 0
            return .reportUnresponsive
        }
        guard score >= Self.scoreUntilRestart << doublings else { return nil }
        (score, doublings) = (0, min(doublings + 1, Self.doublingsMax))
        return .restart
    }
}
