/// The values of ``NameCounters`` at one moment.
package struct QueryCounts: Sendable, Codable {
    /// The values of one ``QueryStatistics``.
    package struct Source: Sendable, Codable {
        package let resultCounts: [UInt64]
        package let durationCounts: [UInt64]
        package let totalNanoseconds: UInt64

        init(_ statistics: QueryStatistics) {
            (resultCounts, durationCounts) = (statistics.resultCounts, statistics.durationCounts)
            totalNanoseconds = statistics.totalNanoseconds
        }
    }

    package static let zero: QueryCounts = QueryCounts(NameCounters())

    package let local: Source
    package let upstream: Source
    package let malformed: Int
    package let refused: Int

    package init(_ counters: NameCounters) {
        (local, upstream) = (Source(counters.local), Source(counters.upstream))
        (malformed, refused) = (counters.malformed, counters.refused)
    }
}
