extension JSONValue {
    /// Parses one JSON text (RFC 8259).
    package init(parsing bytes: [UInt8]) throws(SwarmError) {
        var reader = JSONReader(rest: bytes[...])
        self = try reader.document()
    }

    /// Reads a user's file. The error has the line, and leaves the file's name to the caller.
    package init(parsing file: UserText) throws(SwarmError) {
        let bytes: [UInt8] = Array(file.text.utf8)
        var reader = JSONReader(rest: bytes[...])
        do { self = try reader.document() } catch {
            let line: Int = 1 + bytes[..<reader.rest.startIndex].count { $0 == 0x0a }
            let advice = "not valid JSON, which has straight double quotes, no comments and no final commas"
            throw SwarmError(
                .invalidArgument, "line \(line): \(file.isDamaged(file.lines[line - 1]) ? UserText.damage : advice)")
        }
    }

    /// Says what makes a text no JSON as Go's decoder does, because clients' own tests compare the words.
    /// - Returns: nil for JSON, and when there are no better words than that the text is no JSON.
    package static func syntaxError(in bytes: [UInt8]) -> String? {
        var reader = JSONReader(rest: bytes[...])
        guard (try? reader.value(depth: 0)) == nil else {
            reader.skipSpace()
            return reader.rest.isEmpty ? nil : "unexpected content after JSON"
        }
        guard let place = reader.place, let byte = reader.rest.first else { return nil }
        return "invalid JSON: invalid character '\(Character(Unicode.Scalar(byte)))' \(place)"
    }
}

/// A recursive-descent reader; nesting is bounded so that no answer exhausts the stack.
private struct JSONReader {
    /// Deepest nesting that is read; Docker's objects stay below 20.
    static let depthMax = 200

    /// What is not read yet.
    var rest: ArraySlice<UInt8>
    /// Go's words for where the next byte was refused. Nil inside a string, a number or a literal.
    var place: String?

    mutating func document() throws(SwarmError) -> JSONValue {
        let value = try value(depth: 0)
        skipSpace()
        guard rest.isEmpty else { throw malformed() }
        return value
    }

    private mutating func malformed(_ place: String? = nil) -> SwarmError {
        self.place = place
        return SwarmError(.unknown, "the daemon's response is not JSON: unexpected byte at offset \(rest.startIndex)")
    }

    private var next: UInt8? { rest.first }

    mutating func skipSpace() { rest = rest.drop { $0 == 0x20 || $0 == 0x09 || $0 == 0x0a || $0 == 0x0d } }

    private mutating func take(_ text: String) -> Bool {
        guard rest.starts(with: text.utf8) else { return false }
        rest = rest.dropFirst(text.utf8.count)
        return true
    }

    mutating func value(depth: Int) throws(SwarmError) -> JSONValue {
        guard depth < Self.depthMax else { throw malformed() }
        skipSpace()
        switch next {
        case UInt8(ascii: "{"): return try object(depth: depth)
        case UInt8(ascii: "["): return try array(depth: depth)
        case UInt8(ascii: "\""): return .string(try string())
        case UInt8(ascii: "t"): if take("true") { return .bool(true) }
        case UInt8(ascii: "f"): if take("false") { return .bool(false) }
        case UInt8(ascii: "n"): if take("null") { return .null }
        case let byte? where byte == UInt8(ascii: "-") || (0x30...0x39).contains(byte): return try number()
        default: throw malformed("looking for beginning of value")
        }
        throw malformed()
    }

    private mutating func number() throws(SwarmError) -> JSONValue {
        let digits = rest.prefix { "0123456789+-.eE".utf8.contains($0) }
        guard let last = digits.last, (0x30...0x39).contains(last) else { throw malformed() }
        rest = rest[digits.endIndex...]
        return .number(String(decoding: digits, as: UTF8.self))
    }

    private mutating func array(depth: Int) throws(SwarmError) -> JSONValue {
        rest = rest.dropFirst()
        var elements: [JSONValue] = []
        skipSpace()
        if take("]") { return .array([]) }
        while true {
            elements.append(try value(depth: depth + 1))
            skipSpace()
            if take("]") { return .array(elements) }
            guard take(",") else { throw malformed("after array element") }
        }
    }

    private mutating func object(depth: Int) throws(SwarmError) -> JSONValue {
        rest = rest.dropFirst()
        var members: [JSONMember] = []
        skipSpace()
        if take("}") { return .object([]) }
        while true {
            skipSpace()
            guard next == UInt8(ascii: "\"") else { throw malformed("looking for beginning of object key string") }
            let key = try string()
            skipSpace()
            guard take(":") else { throw malformed("after object key") }
            members.append(JSONMember(key, try value(depth: depth + 1)))
            skipSpace()
            if take("}") { return .object(members) }
            guard take(",") else { throw malformed("after object key:value pair") }
        }
    }

    private mutating func string() throws(SwarmError) -> String {
        rest = rest.dropFirst()
        var text: [UInt8] = []
        guard JSONString.unescape(&rest, into: &text) else { throw malformed() }
        return String(decoding: text, as: UTF8.self)
    }
}
