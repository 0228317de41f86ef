/// Chooses OOM scores, so that the kernel kills in the container that is furthest above its reservation.
///
/// The kernel ranks single processes by their size plus their score, in thousandths of the memory. Left alone, it would
/// kill one database before a hundred small workers. So a container's score makes up the difference between its excess
/// and its largest process. Scores stay positive, and below the 1000 of builds and copies.
package struct OOMRanking: Sendable {
    package struct Container: Sendable {
        let used: Int64
        let reserved: Int64
        let largestProcess: Int64

        package init(used: Int64, reserved: Int64, largestProcess: Int64) {
            (self.used, self.reserved, self.largestProcess) = (used, reserved, largestProcess)
        }
    }

    private static let highestRank: Int64 = 990

    private let lowestBase: Int64
    /// The rank of a container that uses exactly its reservation.
    private var base: Int64
    private var totalBytes: Int64

    /// A daemon that could not lower its own score needs the containers further above it.
    package init(ownScore: Int, totalBytes: Int64) {
        let lowest: Int64 = ownScore < 0 ? 200 : 500
        (lowestBase, base, self.totalBytes) = (lowest, lowest, totalBytes)
    }

    /// For a container that has not started.
    package func score(reserving bytes: Int64) -> Int64 { max(base - share(bytes), 1) }

    package mutating func scores(of containers: [Container], totalBytes: Int64) -> [Int64] {
        self.totalBytes = totalBytes
        // No score can hide a large process within its reservation, so the others have to rise above it.
        base = min(containers.map { share(min($0.largestProcess, $0.reserved)) }.reduce(lowestBase, max), 900)
        return containers.map {
            max(min(base + share($0.used) - share($0.reserved), Self.highestRank) - share($0.largestProcess), 1)
        }
    }

    private func share(_ bytes: Int64) -> Int64 { min(max(bytes, 0) / max(totalBytes / 1000, 1), 1000) }
}
