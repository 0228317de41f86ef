import SwarmCLI
import SwarmClient
import SwarmCore
import Testing

@Suite struct AuditListingTests {
    private static let line =
        #"{"Time":"2027-01-15T08:00:12.123456789Z","ID":"n.refusals:1","Actor":"token:ci","Action":"config.create","#
        + #""Name":"a\nb\u001b[2J\u009b\tc","Result":"refused","Status":403,"Reason":"no","Count":3}"#

    private func render(_ format: String?) throws -> String {
        var listing = try AuditListing(format: format, truncates: true)
        return try listing.add(JSONValue(parsing: Array(Self.line.utf8))) + listing.flush()
    }

    @Test func `a record is one row, whatever its name holds`() throws {
        let rows = try render(nil).split(separator: "\n").map { $0.split(separator: " ").joined(separator: " ") }
        #expect(
            rows == [
                "TIME ACTOR CLIENT NODE ACTION OBJECT STACK RESULT DETAILS",
                #"2027-01-15T08:00:12Z token:ci config.create a\nb\u001b[2J\u009b\tc refused (403) x3 no"#,
            ])
    }

    @Test func `templates know the fields that a record leaves out`() throws {
        #expect(try render("{{.Stack}}|{{.Name}}|{{.Status}}") == #"|a\nb\u001b[2J\u009b\tc|403"# + "\n")
        #expect(try render(#"table {{.Actor}}\t{{.Count}}"#) == "ACTOR      COUNT\ntoken:ci   3\n")
    }

    @Test func `JSON keeps the record as it is`() throws { #expect(try render("json") == Self.line + "\n") }
}
