/// The scores of a node or of a group of nodes, most important first. The lowest rank wins.
struct Rank: Comparable {
    /// Groups have none.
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

/// The lowest rank first. Of a thousand nodes few are ever looked at: a heap is made in linear time, a sorted list is
/// not.
struct RankHeap {
    private var ranks: [Rank] = []

    var first: Rank? { ranks.first }

    mutating func reserveCapacity(_ count: Int) { ranks.reserveCapacity(count) }

    /// ``order()`` must follow.
    mutating func append(_ rank: Rank) { ranks.append(rank) }

    mutating func order() {
        for parent in stride(from: ranks.count / 2 - 1, through: 0, by: -1) { sink(ranks[parent], from: parent) }
    }

    mutating func replaceFirst(by rank: Rank) { sink(rank, from: 0) }

    mutating func removeFirst() {
        let last = ranks.removeLast()
        if !ranks.isEmpty { sink(last, from: 0) }
    }

    /// Puts a rank in the place of the first of a part.
    private mutating func sink(_ rank: Rank, from place: Int) {
        var parent = place
        while true {
            var child = 2 * parent + 1
            guard child < ranks.count else { break }
            if child + 1 < ranks.count, ranks[child + 1] < ranks[child] { child += 1 }
            guard ranks[child] < rank else { break }
            ranks[parent] = ranks[child]
            parent = child
        }
        ranks[parent] = rank
    }
}
