import DequeModule
import SwarmCore

/// Divides a manager's queue of writes among their callers.
struct RequestShares: Sendable {
    private static let limits = PoolLimits(
        "waiting changes on this manager", places: NodeMachine.maximumWaitingRequests * 3 / 2,
        share: NodeMachine.maximumWaitingRequests, reserved: 128, hold: nil)

    /// The owners that have had their turn in this round.
    private var served: [PoolOwner] = []

    /// Nil if the owner may add a request to the `count` that wait for `owners`.
    static func refusal(of owner: PoolOwner, count: Int, owners: () -> [PoolOwner]) -> SwarmError? {
        guard count >= limits.share else { return nil }
        var held: [(owner: PoolOwner, count: Int)] = []
        var positions: [PoolOwner: Int] = [:]
        for other in owners() {
            let position: Int = positions[other] ?? held.count
            if position == held.count { held.append((other, 0)) }
            positions[other] = position
            held[position].count += 1
        }
        var pool = SharedPool<Int>(limits)
        for (index, other) in (held + [(owner, 1)]).enumerated() {
            guard let wait = pool.take(index, for: other.owner, weight: other.count) else { continue }
            // Requests that came back from a lost leader can overfill a share, which is only its owner's problem.
            if index == held.count || wait.cause == .wholePool && owner != .admin {
                return SwarmError(.unavailable, wait.refusal.message)
            }
        }
        return nil
    }

    /// The owners take turns, and each one's requests stay in order.
    mutating func next(from waiting: inout Deque<PendingRequest>) -> PendingRequest? {
        guard !waiting.isEmpty else { return nil }
        let index: Int? = waiting.firstIndex { !served.contains($0.owner) }
        if index == nil { served = [] }
        let request: PendingRequest = waiting.remove(at: index ?? 0)
        served.append(request.owner)
        return request
    }
}
