import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl token …` and `swarmctl whoami`.
enum TokenVerbs {
    private static let path = "/swarmd/tokens"

    static let command = Command("token", "Manage API tokens", children: [create, inspect, list, remove])

    static let whoami = Command(
        "whoami", "Show the identity and the role that the daemon gives this client", flags: [Inspection.formatFlag]
    ) { invocation in
        let caller = try await invocation.client.json("/swarmd/whoami")
        if let format = invocation.flag("format") {
            return invocation.console.write(try Inspection.render([caller], format: format))
        }
        invocation.console.print("Name:    \(caller["Name"]?.text ?? "")")
        invocation.console.print("Role:    \(caller["Role"]?.text ?? "")")
        invocation.console.print("Stacks:  \(RoleGrant.stacks(of: caller))")
    }

    private static let create = Command(
        "create", "Create a token and print its secret, which cannot be shown again", usage: "[OPTIONS] NAME",
        arguments: .exactly(1),
        flags: RoleGrant.flags(roles: Role.allCases.map(\.rawValue)) + [
            Flag("expires", .string, "Lifetime of the token, such as 24h (default: no expiry)"),
            Flag("quiet", short: "q", .bool, "Only display the token"),
        ]
    ) { invocation in
        var grant = try RoleGrant(invocation)
        grant.expires = invocation.flag("expires")
        let created = try JSONValue(parsing: try await grant.post(to: path, invocation.client))
        guard let secret = created["Token"]?.text else { throw CommandFailure("the daemon's answer has no token") }
        guard !invocation.isOn("quiet") else { return invocation.console.print(secret) }
        invocation.console.print(
            "Created the token \(grant.name) with the role \(grant.role). It cannot be shown again:\n\n"
                + "    \(secret)\n\nSet \(BearerToken.variable) to it, or send it as 'Authorization: Bearer'.")
    }

    private static let inspect = Command(
        "inspect", "Display detailed information on one or more tokens", usage: "[OPTIONS] TOKEN [TOKEN...]",
        arguments: .atLeast(1), flags: [Inspection.formatFlag]
    ) { invocation in
        try await Inspection.run(invocation) { try await invocation.client.json(path(of: $0)) }
    }

    private static let list = Command("ls", "List tokens", flags: [ListFlags.format, ListFlags.quiet]) { invocation in
        let tokens = try await invocation.client.json(path).elements
        let listing = listing(tokens, now: Timestamp(nanoseconds: WallClock.nanoseconds))
        invocation.console.write(try listing.render(format: invocation.flag("format"), quiet: invocation.isOn("quiet")))
    }.aliased("list")

    private static let remove = Command(
        "rm", "Revoke one or more tokens", usage: "TOKEN [TOKEN...]", arguments: .atLeast(1)
    ) { invocation in
        try await forEachArgument(invocation) { argument in
            _ = try await invocation.client.bytes(.delete, path(of: argument))
            return argument
        }
    }.aliased("remove")

    /// Refuses a secret, which would end up in the audit log as the name of a token.
    private static func path(of token: String) throws(SwarmError) -> String {
        guard !token.hasPrefix("swarmd_") || token.utf8.count <= 64 else {
            throw SwarmError(
                .invalidArgument,
                "give the token's name, not its secret: 'swarmctl whoami' with that token shows the name")
        }
        return path + "/" + token
    }

    private static func listing(_ tokens: [JSONValue], now: Timestamp) -> Listing {
        let columns = [
            Column("ID", "ID"), Column("Name", "NAME"), Column("Role", "ROLE"), Column("Stacks", "STACKS"),
            Column("CreatedAt", "CREATED"), Column("Expires", "EXPIRES"),
        ]
        let rows = tokens.map { token -> [String: JSONValue] in
            let created = token["CreatedAt"]?.text.flatMap { Timestamp($0) } ?? now
            var expires = token["ExpiresAt"]?.text.flatMap { Timestamp($0) }.map { "in " + Age.text($0 - now) }
            if token["Expired"] == .bool(true) { expires = "expired" }
            return [
                "ID": token["ID"] ?? .null, "Name": token["Name"] ?? .null, "Role": token["Role"] ?? .null,
                "Stacks": .string(RoleGrant.stacks(of: token)), "CreatedAt": .string(Age.text(now - created) + " ago"),
                "Expires": .string(expires?.lowercased() ?? "never"),
            ]
        }
        return Listing(columns: columns, shown: columns.map(\.key), rows: rows)
    }
}
