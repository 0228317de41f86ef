/// The scores of a node or of a group of nodes, most important first. The lowest rank wins.
struct Rank: Comparable {
    /// A group has only the shortage that all its nodes share.
    var failures = 0
    var primary: Int
    var secondary: Int
    var load = 0
    /// The order of IDs decides last.
    var position: Int

    static func < (left: Rank, right: Rank) -> Bool {
        (left.failures, left.primary, left.secondary, left.load, left.position)
            < (right.failures, right.primary, right.secondary, right.load, right.position)
    }
}
