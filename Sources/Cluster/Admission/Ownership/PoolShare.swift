import SwarmModel

/// One stack's part of something that all stacks draw from.
///
/// A stack may hold half of what the others leave. So no stack can empty a pool, and no admin has to divide it.
struct PoolShare {
    /// What is counted, as in `published ports`.
    let unit: String
    let capacity: Int
    private var (own, others) = (0, 0)

    init(of unit: String, capacity: Int) { (self.unit, self.capacity) = (unit, capacity) }

    mutating func count(_ amount: Int, isOwn: Bool) { if isOwn { own += amount } else { others += amount } }

    /// Whether no stack can be above its share while all of them hold at most `total` together.
    static func isAmple(_ capacity: Int, for total: Int) -> Bool { total <= capacity / 2 }

    /// A stack that is above its share keeps what it has.
    func violation(adding growth: Int, to stack: String?) -> Violation? {
        let share = (max(0, capacity - others) + 1) / 2
        guard growth > 0, own + growth > share else { return nil }
        return Violation(
            .poolShare, "would raise its stack's \(unit) to \(own + growth), above its share of \(share)",
            "use fewer, or \(PolicyRemedy.liftingPoolShares(for: stack).advice), which lifts its share of every pool")
    }
}
