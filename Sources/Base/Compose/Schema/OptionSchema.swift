import SwarmCore
import SwarmModel

/// The part of ``StackSchema`` for swarmd's options, as labels and under `x-swarmd`.
enum OptionSchema {
    private typealias Node = SchemaNode

    /// Each option's value as a label has it.
    static var definitions: [(String, JSONValue)] {
        ServiceOptionTable.rows.map { ($0.label, Node.described(value(of: $0), description(of: $0))) }
    }

    /// `deploy.labels`, as a mapping or as a list. A label with swarmd's prefix must be an option.
    static var labels: JSONValue {
        let rows: [OptionRow] = ServiceOptionTable.rows
        let prefix: String = escaped(ServiceOptionTable.prefix)
        let consent: JSONValue = Node.described(Node.scalar, "The volumes and paths whose data the service gives up")
        var mapping: JSONValue = Node.object(
            rows.map { ($0.label, Node.reference($0.label)) } + [(DataConsent.label, consent)])
        mapping["patternProperties"] = ["^(?!\(prefix))": Node.scalar]
        let keys: String = (rows.map(\.key) + [DataConsent.flag]).map(escaped).joined(separator: "|")
        let item: JSONValue = [
            "type": ["string", "number", "boolean", "null"],
            "pattern": .string("^(?!\(prefix))|^\(prefix)(\(keys))(=|$)|^[^=]*\(Node.variable)"),
            "patternErrorMessage": "Not an option of swarmd.", "examples": .array(rows.map { .string($0.label + "=") }),
        ]
        return Node.anyOf(mapping, Node.list(item))
    }

    /// `x-swarmd`.
    static var extensionKey: JSONValue { Node.object(properties(under: "") + [(MeshSettings.key, mesh)]) }

    /// The options that begin with the prefix, both dotted and nested.
    private static func properties(under prefix: String) -> [(String, JSONValue)] {
        let rows: [OptionRow] = ServiceOptionTable.rows.filter { $0.key.hasPrefix(prefix) }
        var (properties, groups): ([(String, JSONValue)], Set<Substring>) = ([], [])
        for row in rows {
            let key: Substring = row.key.dropFirst(prefix.count)
            let group: Substring = key.prefix { $0 != "." }
            if group != key, groups.insert(group).inserted {
                let inner: [(String, JSONValue)] = self.properties(under: "\(prefix)\(group).")
                let names: String = inner.map(\.0).joined(separator: ", ")
                properties.append((String(group), Node.described(Node.object(inner), "Holds \(names).")))
            }
            let single: JSONValue = Node.reference(row.label)
            let either: JSONValue = Node.described(Node.anyOf(single, Node.list(Node.scalar)), description(of: row))
            properties.append((String(key), row.syntax.form == .list ? either : single))
        }
        return properties
    }

    private static func value(of row: OptionRow) -> JSONValue {
        let words: [String] = row.syntax.suggestions
        if row.syntax.form == .toggle {
            // Docker's client refuses a label that is not a text, so the texts are offered.
            let spellings: String = Node.inAnyCase(["true", "false", "t", "f", "1", "0", "yes", "no", "on", "off"])
            var other: JSONValue = Node.text(spellings, row.syntax.expectation)
            other["type"] = ["string", "boolean", "integer", "null"]
            (other["minimum"], other["maximum"]) = (0, 1)
            return Node.suggesting(words, other)
        }
        let off: [String] = row.isSwitchedOff(by: OptionRow.off) ? [OptionRow.off] : []
        switch row.syntax.name {
        case "string" where !words.isEmpty: return Node.words(words + off)
        case "duration" where !off.isEmpty: return Node.anyOf(Node.duration, ["const": 0], Node.words(off))
        case "duration": return Node.suggesting(words, Node.anyOf(Node.duration, ["const": 0]))
        default: return Node.suggesting(words, Node.scalar)
        }
    }

    private static func description(of row: OptionRow) -> String {
        let hasDefault: Bool = !row.defaultText.isEmpty && !row.help.contains("(default")
        return "\(row.help). Must be \(row.syntax.expectation)." + (hasDefault ? " Default: \(row.defaultText)." : "")
    }

    private static func escaped(_ name: String) -> String { name.replacing(".", with: #"\."#) }

    /// The keys that ``MeshReader`` reads.
    private static var mesh: JSONValue {
        func object(_ scope: String, _ keys: KeyValuePairs<String, JSONValue>, required: [String] = []) -> JSONValue {
            var node: JSONValue = Node.object(
                keys.map { ($0.key, Node.described($0.value, KeyDescriptions.text(scope, $0.key))) },
                required: required)
            node["patternProperties"] = ["^x-": [:]]
            return node
        }
        func shared(_ key: String, _ value: JSONValue) -> JSONValue {
            Node.anyOf(value, object("share", [key: value, "share": Node.scalar]))
        }
        let grant: JSONValue = object(
            "allow", ["from": Node.strings, "paths": Node.strings, "methods": Node.strings], required: ["from"])
        let route: JSONValue = object(
            "routes",
            [
                "service": Node.scalar, "path": Node.scalar, "headers": Node.map(Node.scalar),
                "to": Node.anyOf(Node.scalar, Node.map(Node.integer)), "mirror": shared("to", Node.scalar),
                "delay": shared("time", Node.duration), "status": shared("code", Node.integer),
            ], required: ["service"])
        let resources: Shape = DeployShape.object["resources"]?.shape ?? .anything
        let settings: JSONValue = object(
            "mesh",
            [
                "port": Node.integer, "allow": Node.oneOrList(Node.anyOf(Node.scalar, grant)), "calls": Node.strings,
                "routes": Node.anyOf(Node.list(route), route), "tracing": shared("address", Node.scalar),
                "config": Node.scalar, "image": Node.scalar, "resources": StackSchema.schema(resources, "resources"),
            ])
        return Node.described(Node.anyOf(settings, Node.boolean), KeyDescriptions.text("x-swarmd", MeshSettings.key))
    }
}
