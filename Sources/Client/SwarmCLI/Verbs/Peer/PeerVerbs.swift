import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl peer …`.
enum PeerVerbs {
    private static let path: String = "/swarmd/peers"
    private static let maximumTokenLength: Int = 32 << 10
    private static let gatewayFlag: Flag = Flag(
        "gateway", .list(), "HOST[:PORT] at which the peer reaches this swarm's managers (default: their addresses)")

    static let command: Command = Command("peer", "Link this swarm to others", children: [add, list, remove, token])

    private static let token: Command = Command(
        "token", "Print a token with which another swarm becomes the peer NAME", usage: "[OPTIONS] NAME",
        arguments: .exactly(1),
        flags: [
            Flag("expires", .string, "Lifetime of the token", default: "\"1h\""), gatewayFlag,
            Flag("quiet", short: "q", .bool, "Only display the token"),
        ]
    ) { invocation in
        let name: String = invocation.arguments[0]
        let body = PeerRequest(expires: invocation.flag("expires"), gateways: invocation.list("gateway"))
        let created: JSONValue = try JSONValue(
            parsing: try await invocation.client.post(path(of: name) + "/token", body: body))
        guard let token = created["Token"]?.text else { throw CommandFailure("the daemon's answer has no token") }
        invocation.console.print(token)
        guard !invocation.isOn("quiet") else { return }
        invocation.console.complain(
            "\nThis token works once. On a manager of \(name), choose a name for this swarm and run:\n\n"
                + "    swarmctl peer add NAME TOKEN")
    }

    private static let add: Command = Command(
        "add", "Link this swarm to the one that made the token, and call it NAME", usage: "[OPTIONS] NAME TOKEN|-",
        arguments: .exactly(2), flags: [gatewayFlag]
    ) { invocation in
        var (name, token): (String, String) = (invocation.arguments[0], invocation.arguments[1])
        let target: String = try path(of: name)
        if token == "-" {
            token = String(decoding: try StackDisk().read("-", atMost: maximumTokenLength), as: UTF8.self)
        }
        let body = PeerRequest(token: token.filter { !$0.isWhitespace }, gateways: invocation.list("gateway"))
        try await invocation.client.post(target, body: body)
        invocation.console.print(name)
    }

    private static let list: Command = Command(
        "ls", "List peers and the state of their links", flags: [ListFlags.format, ListFlags.quiet]
    ) { invocation in
        let columns: [Column] = [
            Column("ID", "ID"), Column("Name", "NAME"), Column("State", "STATE"), Column("ClusterID", "CLUSTER ID"),
            Column("Gateways", "GATEWAYS"), Column("Imports", "IMPORTS"), Column("Exports", "EXPORTS"),
            Column("LastContact", "LAST CONTACT"), Column("Error", "ERROR"), Column("Shares", "SHARES"),
        ]
        let now: Timestamp = Timestamp(nanoseconds: WallClock.nanoseconds)
        let rows: [[String: JSONValue]] = try await invocation.client.json(path).elements.map { peer in
            var row: [String: JSONValue] = [:]
            for key in columns.map(\.key) {
                let items: [String] = peer[key]?.elements.compactMap(\.text) ?? []
                row[key] = .string(peer[key]?.text ?? items.joined(separator: ","))
            }
            let contact: Timestamp? = peer["LastContact"]?.text.flatMap { Timestamp($0) }
            row["LastContact"] = .string(contact.map { Age.text(now - $0) + " ago" } ?? "")
            let shares: [String] = (peer["Shares"]?.elements ?? []).map { describe($0, by: "Service") }
            row["Shares"] = .string(shares.joined(separator: ", "))
            return row
        }
        guard !invocation.isOn("quiet") else {
            for name in rows.compactMap({ $0["Name"]?.text }) { invocation.console.print(name) }
            return
        }
        var shown: [String] = ["Name", "State", "Imports", "Exports", "LastContact", "Error"]
        if rows.contains(where: { $0["Shares"]?.text != "" }) { shown.insert("Shares", at: 4) }
        invocation.console.write(
            try Listing(columns: columns, shown: shown, rows: rows).render(format: invocation.flag("format")))
    }.aliased("list")

    private static let remove: Command = Command(
        "rm", "Remove peers or their unused tokens, and end their connections", usage: "NAME [NAME...]",
        arguments: .atLeast(1)
    ) { invocation in
        try await forEachArgument(invocation) { name in
            let answer: JSONValue = try JSONValue(parsing: try await invocation.client.bytes(.delete, path(of: name)))
            for warning in answer["Warnings"]?.elements.compactMap(\.text) ?? [] {
                invocation.console.complain("WARNING: \(warning)")
            }
            return name
        }
    }.aliased("remove")

    /// The line of `service inspect --pretty` about `peer.share`.
    static func description(of service: Service, _ client: EngineClient) async throws -> [String] {
        guard !service.spec.options.peerShare.isEmpty else { return [] }
        let shares: JSONValue = try await client.json("/swarmd/services/\(service.id)/peer-shares")
        return ["Peer shares:\t" + shares.elements.map { describe($0, by: "Peer") }.joined(separator: ", ")]
    }

    private static func describe(_ share: JSONValue, by key: String) -> String {
        let texts: [String] = [key, "Share", "State"].map { share[$0]?.text ?? "" }
        return "\(texts[0]) \(texts[1]) (\(texts[2]))"
    }

    /// A token in the place of the name must not reach the audit log.
    private static func path(of name: String) throws(SwarmError) -> String {
        guard !name.hasPrefix("SWMPEER-") else {
            throw SwarmError(.invalidArgument, "give the peer's name first: swarmctl peer add NAME TOKEN")
        }
        try PeerName.check(name)
        return path + "/" + name
    }
}
