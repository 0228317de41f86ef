import SwarmClient
import SwarmCore

/// `swarmctl system expiries`.
enum ExpiriesVerb {
    static let command: Command = Command(
        "expiries", "List the certificates and tokens that end on a date, the most urgent first",
        flags: [ListFlags.format]
    ) { invocation in
        let list: JSONValue = try await invocation.client.json("/swarmd/expiries")
        var listing: Listing = Listing(
            columns: [
                Column("Kind", "KIND"), Column("Name", "NAME"), Column("State", "STATE"), Column("Nodes", "NODES"),
                Column("ExpiresAt", "EXPIRES AT"), Column("Message", "MESSAGE"), Column("Remedy", "REMEDY"),
            ], shown: ["Kind", "State", "Nodes", "Message"], quietKey: "Name")
        let keys: [String] = listing.columns.map(\.key)
        listing.rows = (list["Expiries"]?.elements ?? []).map { entry in
            var row: [String: JSONValue] = [:]
            for key in keys { row[key] = entry[key] ?? .string("") }
            row["Nodes"] = .string((entry["Nodes"]?.elements ?? []).compactMap(\.text).joined(separator: ","))
            return row
        }
        invocation.console.write(try listing.render(format: invocation.flag("format")))
        for node in (list["Unanswered"]?.elements ?? []).compactMap(\.text) {
            invocation.console.complain("Warning: node \(node.printable) did not respond, so its entries are missing")
        }
    }
}
