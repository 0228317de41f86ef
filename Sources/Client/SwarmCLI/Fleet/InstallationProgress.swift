/// Picks from apt's log what is worth showing: totals and warnings, and the latest step.
struct InstallationProgress: Sendable {
    private static let notices: [String] = ["Need to get ", "After this operation", "W: ", "E: "]
    private static let steps: [String] = ["Hit:", "Get:", "Unpacking ", "Setting up ", "Waiting for cache lock"]

    private(set) var lineCount: Int = 0
    private(set) var hasEnded: Bool = false

    /// Takes the output of ``ServerScripts/progress(afterLine:)``, and returns the lines to show.
    mutating func read(_ output: String) -> [String] {
        let lines: [String] = output.split(whereSeparator: \.isNewline).map(String.init)
        // A login may print a banner first.
        guard let head = lines.lazy.compactMap({ $0.wholeMatch(of: /(running|ended) (\d+)/) }).first else { return [] }
        (hasEnded, lineCount) = (head.1 == "ended", Int(head.2) ?? lineCount)
        let latest: Int? = lines.lastIndex { Self.steps.contains(where: $0.hasPrefix) }
        return lines.indices.filter { $0 == latest || Self.notices.contains(where: lines[$0].hasPrefix) }.map {
            lines[$0]
        }
    }
}
