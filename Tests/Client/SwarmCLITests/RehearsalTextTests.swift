import APITypes
import SwarmCLI
import Testing

@Suite struct RehearsalTextTests {
    private static let limits: String = "A rehearsal cannot know whether new tasks will start and stay healthy."

    @Test func `harm comes before warnings and notes, and the limits come last`() {
        var report: RehearsalReport = RehearsalReport()
        report.findings = [.init(.note, .restart, "c"), .init(.warning, .pending, "b"), .init(.harm, .outage, "a")]
        report.assumptions = ["d"]
        #expect(RehearsalText.lines(of: report) == ["Harm: a", "Warning: b", "Note: c", "Assumed: d", Self.limits])
    }

    @Test func `only a complete rehearsal says that it found no harm`() {
        var report: RehearsalReport = RehearsalReport()
        #expect(RehearsalText.lines(of: report).first?.contains("found no harm") == true)
        report.incomplete = "the manager is busy"
        let expected: String = "The rehearsal is incomplete, so there may be more: the manager is busy"
        #expect(RehearsalText.lines(of: report) == [expected, Self.limits])
    }

    @Test func `a finding's text cannot forge a line or reach the terminal`() {
        let line: String = RehearsalText.line(.init(.refusal, .write, "a\u{1b}[2J\nNote: b"))
        #expect(line.hasSuffix("\n  Note: b"))
        #expect(!line.contains("\u{1b}"))
    }
}
