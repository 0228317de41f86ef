import FoundationEssentials
import Testing

/// The seeds of the generators. `DEPLOYMENT_SEEDS=FIRST-LAST` or `DEPLOYMENT_SEEDS=SEED` replaces the usual ones.
enum Seeds {
    static let variable: String = "DEPLOYMENT_SEEDS"

    /// These cover every kind of outcome, which fewer need not. Only one seed in twenty has a second writer.
    static let usual: ClosedRange<UInt64> = 361...400

    static func chosen() throws -> ClosedRange<UInt64> {
        guard let text = ProcessInfo.processInfo.environment[variable] else { return usual }
        let bounds: [UInt64?] = text.split(separator: "-", maxSplits: 1).map { UInt64($0) }
        let (first, last): (UInt64?, UInt64?) = (bounds.first ?? nil, bounds.last ?? nil)
        let range: ClosedRange<UInt64>? = first.flatMap { low in last.flatMap { low <= $0 ? low...$0 : nil } }
        return try #require(range, "\(variable) must be a seed or a range such as 1-500")
    }

    /// Records an issue for each seed that throws, and returns the results of the others.
    static func play<Outcome>(
        _ seeds: some Sequence<UInt64>, _ body: (UInt64, DrawnChange) throws -> Outcome
    ) -> [Outcome] {
        seeds.compactMap { seed in
            let change: DrawnChange = DrawnChange(seed: seed)
            do {
                return try body(seed, change)
            } catch {
                Issue.record("\(variable)=\(seed): \(error)\n\(change)")
                return nil
            }
        }
    }
}
