/// One member of a JSON object.
package struct JSONMember: Sendable, Equatable {
    package var key: String
    package var value: JSONValue

    package init(_ key: String, _ value: JSONValue) { (self.key, self.value) = (key, value) }
}

/// Any JSON text, members in their order.
package enum JSONValue: Sendable, Equatable {
    case null
    case bool(Bool)
    /// As written, so that no digit is lost.
    case number(String)
    case string(String)
    case array([JSONValue])
    case object([JSONMember])

    package static func integer(_ value: some BinaryInteger) -> JSONValue { .number(String(value)) }

    /// An object. A key that comes again keeps its first place and takes its last value.
    package init(_ pairs: [(String, JSONValue)]) {
        var (members, places): ([JSONMember], [String: Int]) = ([], [:])
        for (key, value) in pairs {
            if let place = places[key] {
                members[place].value = value
            } else {
                places[key] = members.count
                members.append(JSONMember(key, value))
            }
        }
        self = .object(members)
    }

    /// An object with its members by name, as Go prints a map.
    package init(sorted members: [String: JSONValue]) {
        self = .object(members.map { JSONMember($0.key, $0.value) }.sorted { $0.key < $1.key })
    }

    /// The member of an object; nil when absent or when this is no object.
    ///
    /// Setting replaces a member in its place, adds it at the end or, for nil, removes it. It makes any value an
    /// object. Both search all members, so ``init(_:)`` makes large objects.
    package subscript(key: String) -> JSONValue? {
        get { members.first { $0.key == key }?.value }
        set {
            var members = members
            // Leaves the array with one owner, so that it is not copied.
            self = .null
            let index = members.firstIndex { $0.key == key } ?? members.count
            if index < members.count { members.removeAll { $0.key == key } }
            if let newValue { members.insert(JSONMember(key, newValue), at: index) }
            self = .object(members)
        }
    }

    package var text: String? { if case .string(let text) = self { text } else { nil } }
    package var integer: Int64? { if case .number(let text) = self { Int64(text) } else { nil } }
    package var elements: [JSONValue] { if case .array(let elements) = self { elements } else { [] } }
    package var members: [JSONMember] { if case .object(let members) = self { members } else { [] } }
    package var isTrue: Bool { self == .bool(true) }

    /// On one line, as Go's encoder writes it without HTML escapes.
    package var compact: String { written() }

    /// Over several lines, four spaces for each level.
    package var indented: String { written(indent: 4) }

    package func written(indent: Int? = nil, style: JSONString.Style = .minimal) -> String {
        var output: [UInt8] = []
        write(indent: indent, style: style, to: &output)
        return String(decoding: output, as: UTF8.self)
    }

    package func write(indent: Int? = nil, style: JSONString.Style = .minimal, to output: inout [UInt8]) {
        JSONWriter(indent: indent, style: style).write(self, depth: 0, to: &output)
    }

    /// Every object's members by name, as Go prints maps.
    package var sortedByKey: JSONValue {
        switch self {
        case .array(let elements): .array(elements.map(\.sortedByKey))
        case .object(let members):
            .object(members.map { JSONMember($0.key, $0.value.sortedByKey) }.sorted { $0.key < $1.key })
        case .null, .bool, .number, .string: self
        }
    }
}

private struct JSONWriter {
    let indent: Int?
    let style: JSONString.Style

    func write(_ value: JSONValue, depth: Int, to output: inout [UInt8]) {
        switch value {
        case .null: output += "null".utf8
        case .bool(let flag): output += (flag ? "true" : "false").utf8
        case .number(let digits): output += digits.utf8
        case .string(let string): JSONString.append(string, style: style, to: &output)
        case .array(let elements):
            enclose("[", "]", elements.count, depth, &output) { index, output in
                write(elements[index], depth: depth + 1, to: &output)
            }
        case .object(let members):
            enclose("{", "}", members.count, depth, &output) { index, output in
                JSONString.append(members[index].key, style: style, to: &output)
                output += (indent == nil ? ":" : ": ").utf8
                write(members[index].value, depth: depth + 1, to: &output)
            }
        }
    }

    private func enclose(
        _ open: Unicode.Scalar, _ close: Unicode.Scalar, _ count: Int, _ depth: Int, _ output: inout [UInt8],
        _ item: (Int, inout [UInt8]) -> Void
    ) {
        output.append(UInt8(ascii: open))
        for index in 0..<count {
            if index > 0 { output.append(UInt8(ascii: ",")) }
            breakLine(depth + 1, &output)
            item(index, &output)
        }
        if count > 0 { breakLine(depth, &output) }
        output.append(UInt8(ascii: close))
    }

    private func breakLine(_ depth: Int, _ output: inout [UInt8]) {
        guard let indent else { return }
        output.append(UInt8(ascii: "\n"))
        output += repeatElement(UInt8(ascii: " "), count: indent * depth)
    }
}

extension JSONValue: ExpressibleByStringLiteral, ExpressibleByBooleanLiteral, ExpressibleByIntegerLiteral,
    ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
    package init(stringLiteral value: String) { self = .string(value) }
    package init(booleanLiteral value: Bool) { self = .bool(value) }
    package init(integerLiteral value: Int64) { self = .integer(value) }
    package init(arrayLiteral elements: JSONValue...) { self = .array(elements) }
    package init(dictionaryLiteral elements: (String, JSONValue)...) { self.init(elements) }
}

/// A decoder tells neither the order of members nor the spelling of numbers; ``init(parsing:)`` keeps both.
extension JSONValue: Codable {
    package init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        if value.decodeNil() {
            self = .null
        } else if let text = try? value.decode(String.self) {
            self = .string(text)
        } else if let flag = try? value.decode(Bool.self) {
            self = .bool(flag)
        } else if let integer = try? value.decode(Int64.self) {
            self = .integer(integer)
        } else if let number = try? value.decode(Double.self) {
            self = .number(number.description)
        } else if let elements = try? value.decode([JSONValue].self) {
            self = .array(elements)
        } else {
            self.init(sorted: try value.decode([String: JSONValue].self))
        }
    }

    package func encode(to encoder: any Encoder) throws {
        if case .object(let members) = self {
            var object = encoder.container(keyedBy: AnyKey.self)
            for member in members { try object.encode(member.value, forKey: AnyKey(member.key)) }
            return
        }
        var value = encoder.singleValueContainer()
        switch self {
        case .null, .object: try value.encodeNil()
        case .bool(let flag): try value.encode(flag)
        case .number(let digits):
            if let integer { try value.encode(integer) } else { try value.encode(Double(digits) ?? .nan) }
        case .string(let text): try value.encode(text)
        case .array(let elements): try value.encode(elements)
        }
    }
}
