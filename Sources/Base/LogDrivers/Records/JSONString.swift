/// Writes and reads JSON strings with the escapes that Docker uses.
package enum JSONString {
    private static let hexDigits = Array("0123456789abcdef".utf8)
    private static let backslash = UInt8(ascii: "\\")
    private static let quote = UInt8(ascii: "\"")

    /// `text` in quotation marks.
    package static func quoted(_ text: String) -> String {
        var output = [quote]
        escape(Array(text.utf8)[...], to: &output)
        return String(decoding: output + [quote], as: UTF8.self)
    }

    /// The members of an object without its braces, sorted by key.
    package static func members(_ pairs: [String: String]) -> String {
        pairs.sorted { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }
            .map { quoted($0.key) + ":" + quoted($0.value) }.joined(separator: ",")
    }

    /// Appends `text` without quotation marks. Each byte that is not valid UTF-8 becomes U+FFFD.
    ///
    /// Docker writes a tab as `\t` in GELF and as `\u0009` in `json-file` records.
    static func escape(_ text: ArraySlice<UInt8>, hasShortTab: Bool = true, to output: inout [UInt8]) {
        var (start, index) = (text.startIndex, text.startIndex)
        while index < text.endIndex {
            index = ByteWord.firstIndex(in: text, from: index, where: mayNeedEscape)
            guard index < text.endIndex else { break }
            let byte = text[index]
            var (length, code) = (1, Int(byte))
            if byte >= 0x80 {
                length = UTF8Sequence.validLength(in: text, at: index)
                let isSeparator = length == 3 && byte == 0xE2 && text[index + 1] == 0x80 && text[index + 2] | 1 == 0xA9
                if length > 0 && !isSeparator {
                    index += length
                    continue
                }
                (length, code) = isSeparator ? (3, 0x2028 + Int(text[index + 2] & 1)) : (1, 0xFFFD)
            }
            output.append(contentsOf: text[start..<index])
            appendEscape(of: code, hasShortTab: hasShortTab, to: &output)
            index += length
            start = index
        }
        output.append(contentsOf: text[start...])
    }

    private static func mayNeedEscape(_ word: ByteWord) -> UInt64 {
        let markup: UInt64 = word.equal(to: "&") | word.equal(to: "<") | word.equal(to: ">")
        return word.below(0x20) | word.nonASCII | word.equal(to: "\"") | word.equal(to: "\\") | markup
    }

    private static func appendEscape(of code: Int, hasShortTab: Bool, to output: inout [UInt8]) {
        output.append(backslash)
        switch code {
        case Int(quote), Int(backslash): output.append(UInt8(code))
        case 0x0A: output.append(UInt8(ascii: "n"))
        case 0x0D: output.append(UInt8(ascii: "r"))
        case 0x09 where hasShortTab: output.append(UInt8(ascii: "t"))
        default:
            output.append(UInt8(ascii: "u"))
            for shift in stride(from: 12, through: 0, by: -4) { output.append(hexDigits[(code >> shift) & 15]) }
        }
    }

    /// Reads the output of ``escape(_:hasShortTab:to:)`` up to the closing quotation mark, and removes both from
    /// `input`. Nil if the string is malformed or does not end.
    static func unescape(_ input: inout ArraySlice<UInt8>) -> [UInt8]? {
        var text: [UInt8] = []
        text.reserveCapacity(input.count)
        while let special = input.firstIndex(where: { $0 == quote || $0 == backslash }) {
            text.append(contentsOf: input[..<special])
            let isEnd = input[special] == quote
            input = input[(special + 1)...]
            if isEnd { return text }
            switch input.popFirst() {
            case quote: text.append(quote)
            case backslash: text.append(backslash)
            case UInt8(ascii: "n"): text.append(0x0A)
            case UInt8(ascii: "r"): text.append(0x0D)
            case UInt8(ascii: "t"): text.append(0x09)
            case UInt8(ascii: "u"):
                guard input.count >= 4, let code = UInt32(String(decoding: input.prefix(4), as: UTF8.self), radix: 16),
                    let scalar = Unicode.Scalar(code)
                else { return nil }
                text.append(contentsOf: scalar.utf8)
                input = input.dropFirst(4)
            default: return nil
            }
        }
        return nil
    }
}

/// Multi-byte characters of UTF-8.
enum UTF8Sequence {
    /// The length that a first byte announces. 0 if the byte cannot begin a multi-byte character.
    static func length(lead: UInt8) -> Int {
        switch lead {
        case 0xC2...0xDF: 2
        case 0xE0...0xEF: 3
        case 0xF0...0xF4: 4
        default: 0
        }
    }

    /// The length of the multi-byte character at `index`. 0 if it is incomplete, overlong or a surrogate.
    static func validLength(in text: ArraySlice<UInt8>, at index: Int) -> Int {
        let length = length(lead: text[index])
        guard length > 0, index + length <= text.endIndex else { return 0 }
        for offset in 1..<length where text[index + offset] & 0xC0 != 0x80 { return 0 }
        return switch (text[index], text[index + 1]) {
        case (0xE0, ..<0xA0), (0xED, 0xA0...), (0xF0, ..<0x90), (0xF4, 0x90...): 0
        default: length
        }
    }
}
