/// Finds what makes a text no JSON, and says it as Go's decoder does: clients' own tests compare the words.
struct JSONFault {
    private enum Fault: Error {
        case character(UInt8, String)
        /// The text ends early, or is too deep to look at.
        case other
    }

    /// More than any body has; each level takes its part of the stack.
    private static let depthMax = 200

    private let bytes: [UInt8]
    private var index = 0

    private init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// - Returns: nil when there are no better words than that the text is no JSON.
    static func words(for bytes: [UInt8]) -> String? {
        var scanner = JSONFault(bytes)
        do throws(Fault) {
            try scanner.value(depth: 0)
        } catch {
            guard case .character(let byte, let place) = error else { return nil }
            return "invalid JSON: invalid character '\(Character(Unicode.Scalar(byte)))' \(place)"
        }
        return scanner.peek() == nil ? nil : "unexpected content after JSON"
    }

    private mutating func value(depth: Int) throws(Fault) {
        guard depth < Self.depthMax, let first = peek() else { throw .other }
        switch first {
        case UInt8(ascii: "\""): try string()
        case UInt8(ascii: "{"), UInt8(ascii: "["): try members(isObject: first == UInt8(ascii: "{"), depth: depth)
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "t"), UInt8(ascii: "f"),
            UInt8(ascii: "n"):
            // What is wrong inside a number or a literal is not looked for.
            while index < bytes.count, !Self.ends.contains(bytes[index]) { index += 1 }
        default: throw .character(first, "looking for beginning of value")
        }
    }

    private mutating func members(isObject: Bool, depth: Int) throws(Fault) {
        let end = isObject ? UInt8(ascii: "}") : UInt8(ascii: "]")
        index += 1
        if peek() == end {
            index += 1
            return
        }
        while true {
            if isObject {
                guard peek() == UInt8(ascii: "\"") else { throw fault("looking for beginning of object key string") }
                try string()
                guard peek() == UInt8(ascii: ":") else { throw fault("after object key") }
                index += 1
            }
            try value(depth: depth + 1)
            if peek() == end { break }
            guard peek() == UInt8(ascii: ",") else {
                throw fault(isObject ? "after object key:value pair" : "after array element")
            }
            index += 1
        }
        index += 1
    }

    private mutating func string() throws(Fault) {
        index += 1
        while index < bytes.count, bytes[index] != UInt8(ascii: "\"") {
            index += bytes[index] == UInt8(ascii: "\\") ? 2 : 1
        }
        guard index < bytes.count else { throw .other }
        index += 1
    }

    private static let spaces = Set(" \t\r\n".utf8)
    private static let ends = Set(" \t\r\n,:]}".utf8)

    /// The next byte that is no white space, which it goes to.
    private mutating func peek() -> UInt8? {
        while index < bytes.count, Self.spaces.contains(bytes[index]) { index += 1 }
        return index < bytes.count ? bytes[index] : nil
    }

    private mutating func fault(_ place: String) -> Fault { peek().map { .character($0, place) } ?? .other }
}
