import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl certificate-role …`.
enum CertificateRoleVerbs {
    private static let path = "/swarmd/certificate-roles"

    static let command = Command(
        "certificate-role", "Manage the roles of TLS client certificates", children: [list, remove, set])

    private static let set = Command(
        "set", "Set the role of the certificates with a common name, or with '*' of all others",
        usage: "[OPTIONS] NAME", arguments: .exactly(1),
        flags: RoleGrant.flags(roles: Role.allCases.map(\.rawValue) + ["none"])
    ) { invocation in
        let grant = try RoleGrant(invocation)
        try await grant.post(to: path, invocation.client)
        invocation.console.print(grant.name)
    }

    private static let list = Command(
        "ls", "List the roles of certificates",
        flags: [ListFlags.format, Flag("quiet", short: "q", .bool, "Only display names")]
    ) { invocation in
        let rows = try await invocation.client.json(path).elements.map { entry -> [String: JSONValue] in
            let stacks = entry["Role"]?.text == "none" ? "" : RoleGrant.stacks(of: entry)
            return ["Name": entry["Name"] ?? .null, "Role": entry["Role"] ?? .null, "Stacks": .string(stacks)]
        }
        let columns = [Column("Name", "NAME"), Column("Role", "ROLE"), Column("Stacks", "STACKS")]
        let listing = Listing(columns: columns, shown: columns.map(\.key), quietKey: "Name", rows: rows)
        invocation.console.write(try listing.render(format: invocation.flag("format"), quiet: invocation.isOn("quiet")))
    }.aliased("list")

    private static let remove = Command(
        "rm", "Give certificates the default role again, which is admin unless '*' has a role",
        usage: "NAME [NAME...]", arguments: .atLeast(1)
    ) { invocation in
        try await forEachArgument(invocation) { name in
            _ = try await invocation.client.bytes(.delete, path, ["name": name])
            let rest = try? await invocation.client.json(path).elements
            if rest?.contains(where: { $0["Name"]?.text == "*" }) != true {
                let subject = name == "*" ? "certificates without a role are admins" : "\(name) is an admin"
                invocation.console.complain(
                    "Warning: \(subject) now. To refuse one, use `swarmctl certificate-role set --role none NAME`.")
            }
            return name
        }
    }.aliased("remove")
}
