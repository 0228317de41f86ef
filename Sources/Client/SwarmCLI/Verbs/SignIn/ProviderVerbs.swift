import APITypes
import SwarmClient
import SwarmCore
import YAML

/// `swarmctl auth provider …`.
enum ProviderVerbs {
    private static let path = "/swarmd/identity-providers/"

    static let command = Command("provider", "Manage identity providers", children: [inspect, list, remove, set])

    private static let set = Command(
        "set", "Add or replace a provider and its rules, from a YAML or JSON file", usage: "[OPTIONS] NAME FILE",
        arguments: .exactly(2),
        flags: [
            Flag("client-secret-file", .string, "File that holds the client's secret, or \"-\" for standard input")
                .offering(.files)
        ]
    ) { invocation in
        var provider: JSONValue = try document(at: invocation.arguments[1])
        if let file = invocation.flag("client-secret-file") {
            let lines: [Substring] = try TextFile.read(file).split(whereSeparator: \.isNewline)
            guard lines.count == 1 else { throw CommandFailure("\(file) must hold the client's secret on one line") }
            provider["ClientSecret"] = .string(String(lines[0]))
        }
        // This fails on Docker Engine before a credential is sent to it.
        _ = try await offers(invocation.client)
        try await invocation.client.post(path + invocation.arguments[0], body: provider)
        invocation.console.print(invocation.arguments[0])
    }

    private static let inspect = Command(
        "inspect", "Display providers and their rules, without secrets", usage: "[OPTIONS] NAME [NAME...]",
        arguments: .atLeast(1), flags: [Inspection.formatFlag]
    ) { invocation in
        try await Inspection.run(invocation) { try await invocation.client.json(path + $0) }
    }

    private static let list = Command(
        "ls", "List providers", flags: [ListFlags.format, Flag("quiet", short: "q", .bool, "Only display names")]
    ) { invocation in
        let rows = try await offers(invocation.client).map { offer -> [String: JSONValue] in
            ["Name": .string(offer.name), "Flows": .string(offer.flows.map(\.rawValue).joined(separator: ","))]
        }
        let columns = [Column("Name", "NAME"), Column("Flows", "FLOWS")]
        let listing = Listing(columns: columns, shown: columns.map(\.key), quietKey: "Name", rows: rows)
        invocation.console.write(try listing.render(format: invocation.flag("format"), quiet: invocation.isOn("quiet")))
    }.aliased("list").withoutSession()

    private static let remove = Command(
        "rm", "Remove providers and end their sessions", usage: "NAME [NAME...]", arguments: .atLeast(1)
    ) { invocation in
        try await forEachArgument(invocation) { name in
            _ = try await invocation.client.bytes(.delete, path + name)
            return name
        }
    }.aliased("remove")

    static func offers(_ client: EngineClient) async throws -> [SignIn.Offer] {
        try await client.get(SignIn.path)
    }

    static func document(at file: String) throws -> JSONValue {
        do {
            let (document, duplicates) = try YAMLReader.read(TextFile.bytes(file), file: file)
            if let problem = duplicates.first { throw problem }
            guard let document, document.entries != nil else {
                throw CommandFailure("\(file) must hold a mapping with Issuer, Rules, and ClientID or Audience")
            }
            return json(document)
        } catch let problem as YAMLProblem { throw CommandFailure("\(problem.position): \(problem.message)") }
    }

    /// Every scalar becomes the text that was written, so that an ID of digits keeps them all.
    private static func json(_ value: Value) -> JSONValue {
        if let entries = value.entries { return JSONValue(entries.map { ($0.key, json($0.value)) }) }
        if let items = value.list { return .array(items.map(json)) }
        return value.text.map { .string(value.spelling ?? $0) } ?? .null
    }
}
