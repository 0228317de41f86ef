import FoundationEssentials
import Testing

/// Keeps the index of scenarios equal to their header comments. `UPDATE_MANUAL=1` rewrites it.
@Suite struct ReferencePageTests {
    private let folder = TidyTests.root + "/Tests/ClusterTests/Scenarios/"

    private func row(_ name: String) throws -> String {
        let header = try String(contentsOfFile: folder + name, encoding: .utf8).split(separator: "\n")
            .prefix { $0.hasPrefix("#") }.filter { !$0.hasPrefix("#!") && !$0.hasPrefix("# shellcheck") }
        let text = header.map { $0.dropFirst(2) + " " }.joined()
        let sentence = try #require(text.split(separator: ". ").first, "\(name) has no header comment")
        return "| `\(name)` | \(sentence). |\n"
    }

    @Test func `the index of scenarios is current`() throws {
        let names = try FileManager.default.subpathsOfDirectory(atPath: folder)
            .filter { $0.wholeMatch(of: /([\w-]+\.d\/)?[\w-]+\.sh/) != nil && $0 != "common.sh" }
            .sorted { $0.replacing(".d/", with: ".sh/") < $1.replacing(".d/", with: ".sh/") }
        let expected = """
            # Scenarios

            This page is generated from the first sentence of each script in `Tests/ClusterTests/Scenarios`.
            [Contributing](contributing.md#scenarios) shows how to run and add one.

            | Script | Subject |
            |---|---|
            \(try names.map(row).joined())
            """
        let path = "\(TidyTests.root)/\(ManualPage.folder)/internals/scenarios.md"
        if ProcessInfo.processInfo.environment["UPDATE_MANUAL"] == "1" {
            try expected.write(toFile: path, atomically: true, encoding: .utf8)
        }
        let isCurrent = try String(contentsOfFile: path, encoding: .utf8) == expected
        #expect(isCurrent, "run: UPDATE_MANUAL=1 Scripts/test --filter ReferencePageTests")
    }
}
