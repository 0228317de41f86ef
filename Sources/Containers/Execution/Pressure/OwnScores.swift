/// Tells the OOM scores that a container's program has chosen from what the node has added, and keeps their order.
///
/// Children inherit scores, so it goes by values and not by processes: a value that the node has not left in the
/// container is the program's own.
package struct OwnScores: Sendable, Equatable, Codable {
    private static let highest: Int = 1000

    /// The program's own score, by each value that was last read or written.
    private var known: [Int: Int] = [:]

    package init() {}

    /// Returns the new value for each of `present`. The runtime gives `initial` to every process that it starts.
    /// A negative score, which takes a privilege, stays.
    package mutating func raise(_ present: Set<Int>, by raise: Int, initial: Int) -> [Int: Int] {
        var own: [Int: Int] = [:]
        for value in present where value >= 0 { own[value] = known[value] ?? (value == initial ? 0 : value) }
        var (raised, ceiling): ([Int: Int], Int) = ([:], Self.highest - 1)
        for score in Set(own.values).sorted(by: >) {
            let value: Int = max(score, min(score + raise, ceiling))
            (raised[score], ceiling) = (value, value - 1)
        }
        // A child that is forked meanwhile keeps the old value.
        known = own
        for (score, value) in raised { known[value] = score }
        return own.compactMapValues { raised[$0] }
    }
}
