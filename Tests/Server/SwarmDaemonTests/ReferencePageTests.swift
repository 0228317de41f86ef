import EngineHTTP
import Foundation
import SwarmModel
import Testing

@testable import SwarmDaemon

/// Keeps the reference pages equal to the tables in the source. `UPDATE_MANUAL=1` rewrites the generated parts.
@Suite struct ReferencePageTests {
    private let sources = URL(filePath: #filePath).appending(path: "../../../../Sources").standardized

    private func check(_ page: String, hasTable table: String) throws {
        let file = sources.appending(path: "Documentation/reference/\(page)")
        var text = try String(contentsOf: file, encoding: .utf8)
        let start = try #require(text.firstRange(of: "<!-- BEGIN GENERATED -->\n")).upperBound
        let end = try #require(text.firstRange(of: "<!-- END GENERATED -->")).lowerBound
        let expected = "\n\(table)\n\n"
        guard ProcessInfo.processInfo.environment["UPDATE_MANUAL"] == "1" else {
            #expect(text[start..<end] == expected, "run: UPDATE_MANUAL=1 Scripts/test --filter ReferencePageTests")
            return
        }
        text.replaceSubrange(start..<end, with: expected)
        try text.write(to: file, atomically: true, encoding: .utf8)
    }

    @Test func `the settings page is current`() throws { try check("settings.md", hasTable: SettingsHelp.table) }

    @Test func `the rights page is current`() async throws {
        try await DaemonRouter.with { api, _ in
            try check("rights.md", hasTable: DaemonRouter.table(APIServer.router(api).declarations))
        }
    }

    @Test func `the extensions page is current`() throws {
        let rows = ServiceOptionTable.rows.map { row in
            let cells = [
                "`\(row.key)`", "`--\(row.flag)`", row.help, row.syntax.expectation,
                row.defaultText.isEmpty ? "none" : "`\(row.defaultText)`", row.replacesTasks ? "yes" : "no",
                row.scope == .version ? "version" : row.scope == .policy ? "policy" : "protection",
            ]
            return "| \(cells.joined(separator: " | ")) |"
        }
        let head = [
            "| Key | Flag | Meaning | Value | Default | Replaces tasks | Scope |", "|---|---|---|---|---|---|---|",
        ]
        try check("extensions.md", hasTable: (head + rows).joined(separator: "\n"))
    }

    @Test func `the metrics page lists exactly the swarmd metrics in the source`() throws {
        func names(in file: String, quote: String) throws -> [String] {
            let text = try String(contentsOf: sources.appending(path: file), encoding: .utf8)
            return text.components(separatedBy: quote + "swarmd_").dropFirst().compactMap { rest in
                let name = rest.prefix { $0.isLowercase || $0.isNumber || $0 == "_" }
                return rest.dropFirst(name.count).hasPrefix(quote) ? String(name) : nil
            }
        }
        let files = try FileManager.default.subpathsOfDirectory(atPath: sources.path).filter { file in
            guard file.hasSuffix(".swift") else { return false }
            let text = try String(contentsOf: sources.appending(path: file), encoding: .utf8)
            return text.prefix(2000).contains("import Telemetry") || file.hasSuffix("/PrometheusRegistry.swift")
        }
        let declared = Set(try files.flatMap { try names(in: $0, quote: "\"") })
        #expect(!declared.isEmpty)
        #expect(Set(try names(in: "Documentation/reference/metrics.md", quote: "`")) == declared)
    }
}
