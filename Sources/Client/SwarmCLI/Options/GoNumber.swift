package import SwarmCore

/// Numbers as Go's strconv reads them, with its refusals, which users see in Docker's messages.
package enum GoNumber {
    package static func uint(_ text: String) throws(SwarmError) -> UInt64 {
        guard !text.isEmpty, text.utf8.allSatisfy({ (0x30...0x39).contains($0) }) else {
            throw invalid("ParseUint", text)
        }
        guard let value = UInt64(text) else { throw outOfRange("ParseUint", text) }
        return value
    }

    package static func int(_ text: String) throws(SwarmError) -> Int64 {
        let digits = text.hasPrefix("-") || text.hasPrefix("+") ? text.dropFirst() : text[...]
        guard !digits.isEmpty, digits.utf8.allSatisfy({ (0x30...0x39).contains($0) }) else {
            throw invalid("ParseInt", text)
        }
        guard let value = Int64(text) else { throw outOfRange("ParseInt", text) }
        return value
    }

    package static func float(_ text: String) throws(SwarmError) -> Double {
        guard let value = Double(text), value.isFinite else { throw invalid("ParseFloat", text) }
        return value
    }

    package static func bool(_ text: String) throws(SwarmError) -> Bool {
        switch text {
        case "1", "t", "T", "true", "TRUE", "True": true
        case "0", "f", "F", "false", "FALSE", "False": false
        default: throw invalid("ParseBool", text)
        }
    }

    /// A file mode in octal.
    package static func octal(_ text: String) throws(SwarmError) -> UInt32 {
        guard !text.isEmpty, let value = UInt32(text, radix: 8),
            text.utf8.allSatisfy({ (0x30...0x37).contains($0) })
        else { throw invalid("ParseUint", text) }
        return value
    }

    /// A number in the base that its prefix says, as Go's `ParseUint` reads it with base 0: `0444` and `0o444` are
    /// octal, `9` is nine.
    package static func anyBase(_ text: String) throws(SwarmError) -> UInt32 {
        let prefixes: [(prefix: String, radix: Int)] = [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8)]
        let lower = text.lowercased()
        guard let known = prefixes.first(where: { lower.hasPrefix($0.prefix) && lower.count > $0.prefix.count }) else {
            guard let value = UInt32(exactly: try uint(text)) else { throw outOfRange("ParseUint", text) }
            return value
        }
        let digits = lower.dropFirst(known.prefix.count)
        guard digits.allSatisfy(\.isHexDigit), let value = UInt32(digits, radix: known.radix) else {
            throw invalid("ParseUint", text)
        }
        return value
    }

    static func invalid(_ function: String, _ text: String) -> SwarmError {
        SwarmError(.invalidArgument, "strconv.\(function): parsing \"\(text)\": invalid syntax")
    }

    static func outOfRange(_ function: String, _ text: String) -> SwarmError {
        SwarmError(.invalidArgument, "strconv.\(function): parsing \"\(text)\": value out of range")
    }
}
