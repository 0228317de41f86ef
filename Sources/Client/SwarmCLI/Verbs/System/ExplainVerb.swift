import APITypes
import Reports
import SwarmClient
import SwarmCore

/// `swarmctl explain`.
enum ExplainVerb {
    private static let kinds = Explanation.Kind.allCases.map(\.rawValue)

    private static let kind = FlagKind("string") { text throws(SwarmError) in
        guard kinds.contains(text) else { throw SwarmError(.invalidArgument, "use service, task, node or stack") }
    }

    private static let lineCount = FlagKind("int") { text throws(SwarmError) in
        guard let count = Int(text), (0...Explanation.logLines.maximum).contains(count) else {
            throw SwarmError(.invalidArgument, "use a number from 0 to \(Explanation.logLines.maximum)")
        }
    }

    static let command = Command(
        "explain", "Show why a service, a task, a node or a stack is in its state, and what to do",
        usage: "[OPTIONS] SERVICE|TASK|NODE|STACK", arguments: ArgumentCount(range: 1...1) { $0.isSet("without") },
        flags: [
            Flag("all", short: "a", .bool, "List every node and task, and the filters that nodes pass"),
            Inspection.formatFlag,
            Flag(
                "tail", short: "n", lineCount, "Log lines to show of a failing task; 0 also skips its health output",
                default: "\(Explanation.logLines.standard)"),
            Flag("type", kind, "Only look for a service, a task, a node or a stack").offering(.words(kinds)),
            Flag("without", .string, "Instead, show what would happen if this node died").offering(.names(.node)),
        ]
    ) { invocation in
        if let node = invocation.flag("without") { return try await explainLoss(of: node, invocation) }
        let name: String = invocation.arguments[0]
        guard !name.isEmpty, !name.contains("/") else {
            throw CommandFailure("invalid name \"\(name.printable)\": name a service, a task, a node or a stack")
        }
        let explanation = try await fetch(name, invocation)
        try show(explanation, as: ExplanationText(explanation, listsAll: invocation.isOn("all")).text, invocation)
    }

    private static func explainLoss(of node: String, _ invocation: Invocation) async throws {
        guard !node.isEmpty, invocation.arguments.isEmpty, !invocation.flags.isAnySet(["all", "tail", "type"]) else {
            throw CommandFailure(
                "--without takes one node, and cannot be combined with a name, --all, --tail or --type")
        }
        let report: RehearsalReport = try await Rehearsal.report(
            without: await NodeVerbs.resolve(node, invocation.client), invocation.client)
        try show(report, as: RehearsalText.lines(of: report).joined(separator: "\n") + "\n", invocation)
    }

    private static func show(_ value: some Encodable, as text: @autoclosure () -> String, _ invocation: Invocation)
        throws
    {
        let console: Console = invocation.console
        switch invocation.flag("format")?.trimmed ?? "" {
        case "": console.write(text())
        case "json": console.print(try JSONValue(encoding: value).compact.printable)
        case let format: console.print(try OutputTemplate(format).render(try JSONValue(encoding: value).printable))
        }
    }

    private static func fetch(_ name: String, _ invocation: Invocation) async throws -> Explanation {
        let client = invocation.client
        var query: Query = ["paths": "1"]
        for key in ["type", "tail"] { if let value = invocation.flag(key) { query.append(key, value) } }
        if invocation.isOn("all") { query.append("all", "1") }
        return try await client.get("/swarmd/explain/" + name, query)
    }
}
