import Synchronization

/// Counts one kind of queries by response code and by duration. It takes no lock and allocates nothing.
package final class QueryStatistics: Sendable {
    /// The upper bounds of the durations' buckets.
    package static let boundsInNanoseconds: [Int64] = [
        10_000, 50_000, 250_000, 1_000_000, 5_000_000, 25_000_000, 100_000_000, 500_000_000, 2_000_000_000,
        10_000_000_000,
    ]
    /// The names of the response codes from 0 on. The last stands for all others.
    package static let results = ["noerror", "formerr", "servfail", "nxdomain", "notimp", "refused", "other"]

    private final class Count: Sendable {
        let value = Atomic<UInt64>(0)

        func add(_ amount: UInt64) { value.wrappingAdd(amount, ordering: .relaxed) }
        var current: UInt64 { value.load(ordering: .relaxed) }
    }

    private let bounds = QueryStatistics.boundsInNanoseconds
    private let byResult = QueryStatistics.results.map { _ in Count() }
    private let byDuration = (0...QueryStatistics.boundsInNanoseconds.count).map { _ in Count() }
    private let total = Count()

    /// In the order of ``results``.
    package var resultCounts: [UInt64] { byResult.map(\.current) }
    /// One for each bound, and a last one for longer durations.
    package var durationCounts: [UInt64] { byDuration.map(\.current) }
    package var totalNanoseconds: UInt64 { total.current }

    /// The response code in the fourth byte of a message.
    static func code(flags: UInt8) -> Int { Int(flags & 0xf) }

    func addResult(code: Int, count: Int = 1) { byResult[min(code, byResult.count - 1)].add(UInt64(count)) }

    /// The responses of one batch leave together, and so took equally long.
    func addDuration(nanoseconds: Int64, count: Int = 1) {
        var bucket = 0
        while bucket < bounds.count, nanoseconds > bounds[bucket] { bucket += 1 }
        byDuration[bucket].add(UInt64(count))
        total.add(UInt64(clamping: nanoseconds) &* UInt64(count))
    }

    func add(_ response: [UInt8], nanoseconds: Int64) {
        guard response.count > 3 else { return }
        addResult(code: Self.code(flags: response[3]))
        addDuration(nanoseconds: nanoseconds)
    }
}
