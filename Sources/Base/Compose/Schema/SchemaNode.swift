import SwarmCore

/// The building blocks of ``StackSchema``. Each accepts null, which the loader reads as an absent key.
///
/// The patterns mean the same in JavaScript, Java and Python.
enum SchemaNode {
    static let scalar: JSONValue = reference("scalar")
    static let strings: JSONValue = reference("strings")
    static let boolean: JSONValue = reference("boolean")
    static let integer: JSONValue = reference("integer")
    static let number: JSONValue = reference("number")
    static let duration: JSONValue = reference("duration")
    /// A size or a file mode.
    static let amount: JSONValue = reference("amount")

    static let definitions: [(String, JSONValue)] = [
        ("scalar", ["type": ["string", "number", "boolean", "null"]]),
        ("strings", oneOrList(scalar)),
        ("boolean", flag(["true", "false", "yes", "no", "y", "n", "on", "off"])),
        ("integer", text("^[0-9+-]*$", "a whole number", or: "integer")),
        ("number", text("^[0-9.+-][0-9._eE+-]*$", "a number", or: "number")),
        ("duration", text("^[+-]?(0|([0-9.]+(ns|us|µs|μs|ms|[smhdw]))+)$", "a duration such as 1m30s")),
        ("amount", text("^[0-9.+-]", "a number, or a size such as 512m", or: "number")),
    ]

    /// Matches a text whose value depends on a variable.
    static let variable: String = #"\$[{A-Za-z_]"#

    static func reference(_ name: String) -> JSONValue { ["$ref": .string("#/definitions/" + name)] }

    static func described(_ node: JSONValue, _ description: String?) -> JSONValue {
        description.map { .object([JSONMember("description", .string($0))] + node.members) } ?? node
    }

    static func anyOf(_ nodes: JSONValue...) -> JSONValue { ["anyOf": .array(nodes)] }
    static func list(_ item: JSONValue) -> JSONValue { ["type": ["array", "null"], "items": item] }
    static func oneOrList(_ item: JSONValue) -> JSONValue { anyOf(item, list(item)) }

    static func map(_ value: JSONValue, _ rule: KeyRule = .any) -> JSONValue {
        switch rule {
        case .any: ["type": ["object", "null"], "additionalProperties": value]
        case .name:
            [
                "type": ["object", "null"], "patternProperties": ["^[a-zA-Z0-9._-]+$": value],
                "additionalProperties": false,
            ]
        }
    }

    static func object(_ properties: [(String, JSONValue)], required: [String] = []) -> JSONValue {
        var node: JSONValue = [
            "type": ["object", "null"], "properties": JSONValue(properties), "additionalProperties": false,
        ]
        if !required.isEmpty { node["required"] = .array(required.map(JSONValue.string)) }
        return node
    }

    /// A text that matches the pattern or has a variable, or a value of the other type.
    ///
    /// Editors show `patternErrorMessage` in place of the pattern.
    static func text(_ pattern: String, _ expectation: String, or type: JSONValue? = nil) -> JSONValue {
        [
            "type": .array((type.map { [$0] } ?? []) + ["string", "null"]),
            "pattern": .string("\(pattern)|\(variable)"),
            "patternErrorMessage": .string("Must be \(expectation), or a variable."),
        ]
    }

    /// Offers the words for completion, and also accepts the node.
    static func suggesting(_ words: [String], _ node: JSONValue) -> JSONValue {
        words.isEmpty ? node : anyOf(["enum": .array(words.map(JSONValue.string))], node)
    }

    /// One of the words, or the empty text for the default. `pattern` matches valid texts that are not offered.
    static func words(_ words: [String], ignoresCase: Bool = false, or pattern: String? = nil) -> JSONValue {
        let others: [String] = ["^$"] + [ignoresCase ? inAnyCase(words) : nil, pattern].compactMap { $0 }
        return suggesting(words, text(others.joined(separator: "|"), "one of " + words.joined(separator: ", ")))
    }

    /// A boolean, or one of its spellings as text.
    static func flag(_ spellings: [String]) -> JSONValue {
        anyOf(["enum": [true, false]], text(inAnyCase(spellings), "true or false"))
    }

    /// JSON schema has no flag that ignores case.
    static func inAnyCase(_ words: [String]) -> String {
        let patterns: [String] = words.map { word in
            word.map { $0.isLetter ? "[\($0)\($0.uppercased())]" : String($0) }.joined()
        }
        return "^(\(patterns.joined(separator: "|")))$"
    }
}
