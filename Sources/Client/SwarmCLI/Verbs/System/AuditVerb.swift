import SwarmClient
import SwarmCore

/// `swarmctl audit`.
enum AuditVerb {
    private static let filters = [
        Flag("actor", .list(), "Only records of this caller, such as token:ci, ci or user:0"),
        Flag("action", .list(), "Only this action, kind or verb, such as service.update, secret or remove"),
        Flag("object", .list(), "Only records of the object with this name or ID"),
        Flag("stack", .list(), "Only records of this stack's objects"),
        Flag("node", .list(), "Only requests that this node received"),
        Flag("result", .list(), "Only records with this result").offering(
            .words(["ok", "refused", "failed", "started"])),
    ]

    static let command = Command(
        "audit", "Show who changed what, and what was refused",
        flags: filters + [
            Flag("follow", short: "f", .bool, "Keep printing new records"), ListFlags.format, ListFlags.noTruncation,
            Flag("since", .string, "Show records since a time, or for a duration such as 2h"),
            Flag("until", .string, "Show records until a time, or until a duration ago"),
            Flag("tail", short: "n", .string, "Number of records to show from the end", default: "\"all\""),
        ]
    ) { invocation in
        var listing = try AuditListing(format: invocation.flag("format"), truncates: !invocation.isOn("no-trunc"))
        let (warning, stream) = try await open(invocation)
        if let warning { invocation.console.complain("warning: " + warning) }
        let follows = invocation.isOn("follow")
        var splitter = LineSplitter()
        for try await part in stream {
            for line in splitter.lines(adding: part) {
                guard let record = try? JSONValue(parsing: line) else {
                    invocation.console.complain("warning: skipped a damaged record")
                    continue
                }
                invocation.console.write(try listing.add(record))
            }
            guard follows else { continue }
            invocation.console.write(listing.flush())
            invocation.console.flush()
        }
        invocation.console.write(listing.flush())
    }

    private static func open(_ invocation: Invocation) async throws -> (warning: String?, stream: EngineStream) {
        let now = Timestamp(nanoseconds: WallClock.nanoseconds)
        var query = Query()
        for name in ["since", "until"] {
            if let text = invocation.flag(name) {
                query.append(name, try TimeArgument.parse(text, named: name, now: now))
            }
        }
        for flag in filters { for value in invocation.list(flag.name) { query.append(flag.name, value) } }
        if let tail = invocation.flag("tail") { query.append("tail", tail) }
        if invocation.isOn("follow") { query.append("follow", "true") }
        return try await invocation.client.audit(query)
    }
}
