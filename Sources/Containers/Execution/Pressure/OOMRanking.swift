/// Decides how far to raise each container's OOM scores. Without a reason to, it leaves them at Docker's 0.
///
/// The kernel ranks single processes by their size plus their score, in thousandths of the memory. Left alone, it would
/// kill one database or the daemon before a hundred small workers. So a container rises just above those that are less
/// far over their reservation, and above a daemon that cannot protect itself. Only the latter can take it past a
/// process of the host that is larger than the whole container.
package struct OOMRanking: Sendable {
    package struct Container: Sendable {
        let used: Int64
        let reserved: Int64
        let largestProcess: Int64

        package init(used: Int64, reserved: Int64, largestProcess: Int64) {
            (self.used, self.reserved, self.largestProcess) = (max(used, largestProcess), reserved, largestProcess)
        }
    }

    /// Builds and copies have 1000.
    private static let highestRank: Int64 = 990

    private let unit: Int64
    /// The lowest rank that is safely above the daemons'.
    private let floor: Int64

    /// `totalBytes` includes swap, as the kernel's thousandths do.
    package init(totalBytes: Int64, daemons: [(bytes: Int64, score: Int)]) {
        let unit: Int64 = max(totalBytes / 1000, 1)
        let ranks: [Int64] = daemons.map { ($0.bytes + $0.bytes / 8) / unit + 1 + Int64($0.score) }
        (self.unit, floor) = (unit, min(ranks.reduce(0, max), Self.highestRank))
    }

    /// For a container that has not started. Its workers may fill the memory before it is first measured.
    package var initialRaise: Int { Self.recognizable(floor) }

    /// `largestHostProcess` is nil while memory is plentiful, and then the containers are not put in order.
    package func raises(of containers: [Container], largestHostProcess: Int64?) -> [Int] {
        var raises: [Int] = Array(repeating: 0, count: containers.count)
        let excesses: [Int64] = containers.map { max(share($0.used) - share($0.reserved), 0) }
        // A lead of an eighth of the difference in excess outlasts small changes, and does not add up among equals.
        var base: Int64 = .min / 2
        for index in containers.indices.sorted(by: { excesses[$0] < excesses[$1] }) {
            let container: Container = containers[index]
            let (used, largest): (Int64, Int64) = (share(container.used), share(container.largestProcess))
            // The small processes beside a large one must be above the daemons too, once that one is gone.
            var rank: Int64 = max(floor, min(largest + floor, used))
            if let host = largestHostProcess, excesses[index] > 0 {
                let ceiling: Int64 = host > container.used ? used : Self.highestRank
                rank = max(rank, min(base + excesses[index] / 8, ceiling))
            }
            base = max(base, rank - excesses[index] / 8)
            raises[index] = Self.recognizable(max(min(rank, Self.highestRank) - largest, 0))
        }
        return raises
    }

    private func share(_ bytes: Int64) -> Int64 { min(max(bytes, 0) / unit, 1000) }

    /// Programs choose round scores, which ``OwnScores`` must not take for inherited ones.
    private static func recognizable(_ raise: Int64) -> Int {
        Int(raise > 0 && raise.isMultiple(of: 5) ? raise + 1 : raise)
    }
}
