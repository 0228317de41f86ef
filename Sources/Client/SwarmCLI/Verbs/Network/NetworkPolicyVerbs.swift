import SwarmClient
import SwarmCore

/// `swarmctl quarantine` and `swarmctl network refusals`.
enum NetworkPolicyVerbs {
    static let quarantine = Command(
        "quarantine", "Cut services or tasks off from their networks, or list those that are",
        usage: "[OPTIONS] [SERVICE|TASK...]", arguments: .any,
        flags: [
            Flag("egress", .bool, "Close only a service's connections beyond its own networks"),
            ListFlags.format, Flag("quiet", short: "q", .bool, "Only display IDs in the list"),
            Flag("reason", .string, "Note to show in the list"), Flag("release", .bool, "End the quarantine"),
        ]
    ) { invocation in
        let (isRelease, reason) = (invocation.isOn("release"), invocation.flag("reason"))
        guard !isRelease || reason == nil else { throw CommandFailure("--reason cannot be used with --release") }
        let isEgress: Bool = invocation.isOn("egress")
        guard !isRelease || !isEgress else {
            throw CommandFailure("--egress cannot be used with --release, which ends both kinds of quarantine")
        }
        guard !invocation.arguments.isEmpty else {
            guard !isRelease, !isEgress, reason == nil else {
                throw CommandFailure("name at least one service or task")
            }
            return try await listQuarantines(invocation)
        }
        var hasFailed = false
        for name in invocation.arguments {
            do {
                let query: Query = reason.map { ["reason": $0] } ?? [:]
                // No name has a slash, and one would select another route.
                guard !name.utf8.contains(UInt8(ascii: "/")) else {
                    throw SwarmError(.notFound, "service or task \(name.printable) not found")
                }
                let path: String = "quarantines/" + name + (isEgress ? "/egress" : "")
                let entry = try await request(isRelease ? .delete : .post, path, query, invocation)
                for warning in texts(entry["Warnings"]) { invocation.console.complain("WARNING: \(warning)") }
                invocation.console.print(name)
            } catch let error as SwarmError where !error.isUnreachable {
                invocation.console.complain(error.description)
                hasFailed = true
            }
        }
        if hasFailed { throw CommandFailure("") }
    }

    static let refusals = Command(
        "refusals", "List the traffic that allow lists have refused", flags: [ListFlags.format]
    ) { invocation in
        let report = try await request(.get, "refusals", [:], invocation)
        var listing = Listing(
            columns: [
                Column("Source", "SOURCE"), Column("Destination", "DESTINATION"), Column("Ports", "PORTS"),
                Column("Packets", "PACKETS"), Column("LastSeen", "LAST SEEN AT"), Column("LastSince", "LAST SEEN"),
            ], shown: ["Source", "Destination", "Ports", "Packets", "LastSince"])
        listing.rows = (report["Refusals"]?.elements ?? []).map { refusal in
            var row = fields(["Source", "Destination", "Packets", "LastSeen"], of: refusal)
            row["Ports"] = .string(texts(refusal["Ports"]).joined(separator: ","))
            row["LastSince"] = age(refusal["LastSeen"])
            return row
        }
        invocation.console.write(try listing.render(format: invocation.flag("format")))
        for node in texts(report["SilentNodes"]) {
            invocation.console.complain("WARNING: node \(node) did not respond, so its counts are missing")
        }
    }

    private static func listQuarantines(_ invocation: Invocation) async throws {
        var listing = Listing(
            columns: [
                Column("ID", "ID"), Column("Kind", "KIND"), Column("Name", "NAME"), Column("Since", "QUARANTINED AT"),
                Column("Age", "QUARANTINED"), Column("Reason", "REASON"),
            ], shown: ["ID", "Kind", "Name", "Age", "Reason"])
        listing.rows = try await request(.get, "quarantines", [:], invocation).elements.map { entry in
            var row = fields(["ID", "Kind", "Name", "Since", "Reason"], of: entry)
            row["Age"] = age(entry["Since"])
            return row
        }
        invocation.console.write(try listing.render(format: invocation.flag("format"), quiet: invocation.isOn("quiet")))
    }

    private static func request(
        _ method: HTTPVerb, _ path: String, _ query: Query, _ invocation: Invocation
    ) async throws -> JSONValue {
        try JSONValue(parsing: try await invocation.client.bytes(method, "/swarmd/" + path, query))
    }

    private static func fields(_ names: [String], of value: JSONValue) -> [String: JSONValue] {
        Dictionary(uniqueKeysWithValues: names.map { ($0, value[$0] ?? .string("")) })
    }

    private static func texts(_ list: JSONValue?) -> [String] { (list?.elements ?? []).compactMap(\.text) }

    private static func age(_ time: JSONValue?) -> JSONValue {
        let now = Timestamp(nanoseconds: WallClock.nanoseconds)
        return .string(time?.text.flatMap { Timestamp($0) }.map { Age.text(now - $0) + " ago" } ?? "")
    }
}
