import SwarmCore

/// Keeps restarting tasks from asking a registry that has just limited the pull of their image.
struct PullPauses: Sendable {
    static let first: Duration = .seconds(15)
    /// The pause doubles up to this.
    static let longest: Duration = .seconds(300)
    /// `Retry-After` is obeyed up to this, because the node may get a login with a higher limit in the meantime.
    static let longestDemanded: Duration = .seconds(900)
    private static let maximumPulls: Int = 1024

    struct Pull: Hashable { var image: String, login: String? }

    private struct Pause {
        var error: SwarmError
        var length: Duration
        var end: ContinuousClock.Instant
    }

    private var pauses: [Pull: Pause] = [:]

    /// The error that a pull gets in place of an attempt.
    func error(for pull: Pull, at now: ContinuousClock.Instant) -> SwarmError? {
        pauses[pull].flatMap { now < $0.end ? $0.error : nil }
    }

    /// `error` is nil after a success.
    mutating func record(_ error: SwarmError?, of pull: Pull, at now: ContinuousClock.Instant) {
        guard let error, case .registry(.limit, let demanded) = error.reason else { return pauses[pull] = nil }
        // Tasks that shared one attempt each report it.
        guard self.error(for: pull, at: now) == nil else { return }
        let last: Duration? = pauses[pull].flatMap { now < $0.end + Self.longest ? $0.length : nil }
        let length: Duration = last.map { min($0 * 2, Self.longest) } ?? Self.first
        let wait: Duration = max(length, min(demanded ?? .zero, Self.longestDemanded))
        if pauses.count >= Self.maximumPulls { pauses.removeAll() }
        pauses[pull] = Pause(error: error, length: length, end: now + wait)
    }
}
