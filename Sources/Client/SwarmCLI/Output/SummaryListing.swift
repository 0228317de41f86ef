import SwarmCore

/// `context status`. It prints each row as it arrives, so the widths of the columns are chosen beforehand.
package struct SummaryListing: Sendable {
    private static let columns: [Column] = [
        Column("Name", "NAME"), Column("Status", "STATUS"), Column("Version", "VERSION"),
        Column("Nodes", "NODES READY"), Column("Quorum", "QUORUM"), Column("Trouble", "IN TROUBLE"),
        Column("Details", "DETAILS"),
    ]

    /// Empty unless the format is a table.
    package private(set) var header: String = ""
    private let format: String?
    /// For a table, a row that is laid out with each real one and never printed. A wider cell shifts only its own row.
    private var ruler: [[String: JSONValue]] = []
    /// The lines that the header and the ruler take.
    private var hiddenLines: Int = 0

    /// Throws for a template that cannot be read.
    package init(names: [String], format: String?) throws {
        self.format = format
        guard try !render([]).isEmpty else { return }
        let longest: String = names.map(\.printable).max { $0.count < $1.count } ?? ""
        var row: [String: JSONValue] = Self.row(longest, SwarmSummary(failure: ""))
        row["Version"] = "docker 28.10.10"
        row["Quorum"] = "yes (3/3)"
        ruler = [row]
        let lines: [Substring] = try render(ruler).split(separator: "\n", omittingEmptySubsequences: false)
        hiddenLines = lines.count - 1
        header = lines.prefix(hiddenLines / 2).map { String($0) + "\n" }.joined()
    }

    package func text(_ name: String, _ summary: SwarmSummary) throws -> String {
        try render(ruler + [Self.row(name, summary)]).split(separator: "\n", omittingEmptySubsequences: false)
            .dropFirst(hiddenLines).joined(separator: "\n")
    }

    private func render(_ rows: [[String: JSONValue]]) throws -> String {
        try Listing(columns: Self.columns, shown: Self.columns.map(\.key), rows: rows).render(format: format)
    }

    private static func row(_ name: String, _ summary: SwarmSummary) -> [String: JSONValue] {
        [
            "Name": .string(name), "Status": .string(summary.status.rawValue), "Version": .string(summary.version),
            "Nodes": .string(summary.nodes), "Quorum": .string(summary.quorum), "Trouble": .string(summary.trouble),
            "Details": .string(summary.details),
        ]
    }
}
