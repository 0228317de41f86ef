import SwarmCore

/// Estimates how late answers and this node's own timers are. A large cluster slows its gossip by that much.
///
/// Otherwise overload feeds itself: late answers cause suspicions, and those cause rumours, probes and handshakes.
struct Congestion: Sendable {
    private static let maximumDelay: Duration = .seconds(2)
    /// What remains of the estimate after each probe.
    private static let decay: Double = 0.8
    private static let rememberedProbes: Int = 8

    /// Zero while everything is on time.
    private(set) var delay: Duration = .zero
    /// The longest single delay since the node last took it.
    var longest: (length: Duration, end: Instant)?
    /// Whether the last answer came as a datagram.
    private var hasDatagrams: Bool = true
    private var probes: [(sequence: UInt64, target: NodeID, sentAt: Instant)] = []
    private var nextExchangeAt: Instant = .zero
    /// Shorter delays are ignored.
    private let threshold: Duration

    init(threshold: Duration) { self.threshold = threshold }

    /// Datagrams are late, and not lost. A probe over a stream would only add a handshake to the load.
    var avoidsStreams: Bool { delay > .zero && hasDatagrams }

    mutating func note(lateness: Duration, at now: Instant) {
        guard lateness > threshold else { return }
        delay = min(max(delay, lateness), Self.maximumDelay)
        if lateness > longest?.length ?? .zero { longest = (lateness, now) }
    }

    mutating func noteProbe(_ sequence: UInt64, of target: NodeID, at now: Instant) {
        if probes.count == Self.rememberedProbes { probes.removeFirst() }
        probes.append((sequence, target, now))
        delay = delay > threshold / 2 ? delay * Self.decay : .zero
    }

    /// `speaker` is nil for an answer over a stream.
    mutating func noteAnswer(_ sequence: UInt64, by speaker: NodeID?, at now: Instant) {
        hasDatagrams = speaker != nil
        guard let index = probes.firstIndex(where: { $0.sequence == sequence && $0.target == speaker }) else { return }
        note(lateness: now - probes.remove(at: index).sentAt, at: now)
    }

    /// Whether another exchange, with its handshake, may begin.
    mutating func admitsExchange(at now: Instant) -> Bool {
        guard delay == .zero || nextExchangeAt <= now else { return false }
        nextExchangeAt = now + .seconds(5) + delay * 5
        return true
    }
}
