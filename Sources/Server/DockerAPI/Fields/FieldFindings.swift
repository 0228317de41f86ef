import SwarmCore

/// What one request has asked for without effect. Messages name fields and never their values, which may be secret.
struct FieldFindings: Sendable {
    static let warningsMax = 32
    /// Stands for the warnings beyond a limit.
    static let more = "more fields have no effect"
    /// Of a name that the client chose, in bytes.
    fileprivate static let nameBytesMax = 80
    /// Libraries send the arguments of a call in its body too, including those for its path and headers.
    private static let repeatedArguments: Set<String> = [
        "id", "container", "containerid", "execid", "networkid", "authconfig",
    ]

    private(set) var warnings: [String] = []
    /// The first one counts.
    private(set) var refusal: String?

    mutating func check(query: [(name: String, value: String)], against table: FieldTable, body: JSONValue = .null) {
        for (name, text) in query where !["", "0", "no", "false", "none"].contains(text.lowercased()) {
            switch table.rules[name] {
            case .ineffective(let fields): judge(.string(text), fields, body, "the parameter " + name)
            // A parameter that the body repeats is judged there.
            case nil where body[name] == nil: judge(.string(text), [table.others], body, "the parameter " + shown(name))
            default: break
            }
        }
    }

    /// `parameters` are the names in the request's query that its route knows.
    mutating func check(body: JSONValue, against table: FieldTable, parameters: [String] = []) {
        let members = body.members.filter { member in
            guard table.rules[GoFieldNames.declaredName(of: member.key)] == nil else { return true }
            let name = member.key.lowercased()
            return !Self.repeatedArguments.contains(name) && !parameters.contains { $0.lowercased() == name }
        }
        check(.object(members), table, [], body)
    }

    private mutating func add(_ field: IneffectiveField, _ name: String) {
        let subject = field.condition.text.isEmpty ? name : "\(name) \(field.condition.text)"
        switch field.answer {
        case .silence: break
        case .refusal: refusal = refusal ?? "\(subject) is not supported: \(field.reason)"
        case .warning:
            guard warnings.count <= Self.warningsMax else { return }
            let text = "\(subject) has no effect: \(field.reason)"
            guard !warnings.contains(text) else { return }
            warnings.append(warnings.count < Self.warningsMax ? text : Self.more)
        }
    }

    private mutating func check(_ object: JSONValue, _ table: FieldTable, _ path: [String], _ body: JSONValue) {
        for element in object.elements { check(element, table, path, body) }
        for member in object.members where member.value != .null {
            let name = table.matchesCase ? member.key : GoFieldNames.declaredName(of: member.key, in: path.last)
            switch table.rules[name] {
            case .used: break
            case .object(let inner): check(member.value, inner, path + [name], body)
            case .map(let inner):
                for entry in member.value.members { check(entry.value, inner, path + [name, entry.key], body) }
            case .ineffective(let fields): judge(member.value, fields, body, shown(path + [name]))
            case nil: judge(member.value, [table.others], body, shown(path + [member.key]))
            }
        }
    }

    private mutating func judge(
        _ value: JSONValue, _ fields: [IneffectiveField], _ body: JSONValue, _ name: @autoclosure () -> String
    ) {
        if let field = fields.first(where: { $0.condition.holds(value, body) }) { add(field, name()) }
    }
}

private func shown(_ path: [String]) -> String { path.map(shown).joined(separator: ".") }

/// A client's name for something, fit for a header, a terminal and a log.
private func shown(_ name: String) -> String {
    let bytes = name.utf8.prefix(FieldFindings.nameBytesMax).map { (0x20...0x7e).contains($0) ? $0 : UInt8(ascii: "?") }
    return String(decoding: bytes, as: UTF8.self)
}
