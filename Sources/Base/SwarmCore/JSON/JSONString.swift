/// Writes and reads JSON strings.
package enum JSONString {
    /// JSON has several spellings of a character, and each output uses those that Docker has there.
    package struct Style: Sendable {
        /// A bit for each control character that is written with a letter, as in `\n`.
        fileprivate var lettered: UInt32
        fileprivate var escapesMarkup: Bool
        fileprivate var escapesSeparators: Bool

        /// What RFC 8259 §7 demands and no more.
        package static let minimal = Style()

        /// - Parameters:
        ///   - lettered: the control characters that are written with a letter.
        ///   - escapesMarkup: whether `<`, `>` and `&` are escaped.
        ///   - escapesSeparators: whether U+2028 and U+2029 are escaped, and invalid UTF-8 becomes `\ufffd`.
        package init(lettered: String = "\n\r\t", escapesMarkup: Bool = false, escapesSeparators: Bool = false) {
            self.lettered = lettered.utf8.reduce(0) { $0 | 1 << UInt32($1) }
            (self.escapesMarkup, self.escapesSeparators) = (escapesMarkup, escapesSeparators)
        }
    }

    private static let backslash = UInt8(ascii: "\\")
    private static let quote = UInt8(ascii: "\"")

    /// `text` in quotation marks.
    package static func quoted(_ text: String, style: Style = .minimal) -> String {
        var output: [UInt8] = []
        append(text, style: style, to: &output)
        return String(decoding: output, as: UTF8.self)
    }

    /// The members of an object without its braces, sorted by key.
    package static func members(_ pairs: [String: String], style: Style) -> String {
        pairs.sorted { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }
            .map { quoted($0.key, style: style) + ":" + quoted($0.value, style: style) }.joined(separator: ",")
    }

    /// Appends `text` in quotation marks.
    package static func append(_ text: String, style: Style = .minimal, to output: inout [UInt8]) {
        output.append(quote)
        escape(text.utf8Span.span, style: style, to: &output)
        output.append(quote)
    }

    /// Appends `text` without quotation marks.
    package static func escape(_ text: Span<UInt8>, style: Style, to output: inout [UInt8]) {
        let (markup, nonASCII): (UInt64, UInt64) = (style.escapesMarkup ? .max : 0, style.escapesSeparators ? .max : 0)
        var (start, index) = (0, 0)
        while true {
            index = ByteWord.firstIndex(in: text, from: index) { word in
                let required: UInt64 = word.below(0x20) | word.equal(to: "\"") | word.equal(to: "\\")
                let tags: UInt64 = word.equal(to: "&") | word.equal(to: "<") | word.equal(to: ">")
                return required | tags & markup | word.nonASCII & nonASCII
            }
            guard index < text.count else { break }
            let byte = text[index]
            var (length, code) = (1, UInt16(byte))
            if byte >= 0x80 {
                length = UTF8Sequence.validLength(in: text, at: index)
                let isSeparator = length == 3 && byte == 0xE2 && text[index + 1] == 0x80 && text[index + 2] | 1 == 0xA9
                if length > 0 && !isSeparator {
                    index += length
                    continue
                }
                (length, code) = isSeparator ? (3, 0x2028 + UInt16(text[index + 2] & 1)) : (1, 0xFFFD)
            }
            unsafe text.extracting(start..<index).withUnsafeBufferPointer { unsafe output.append(contentsOf: $0) }
            appendEscape(of: code, style: style, to: &output)
            index += length
            start = index
        }
        unsafe text.extracting(droppingFirst: start).withUnsafeBufferPointer { unsafe output.append(contentsOf: $0) }
    }

    /// Appends the escape of one UTF-16 code unit, whether it needs one or not.
    package static func appendEscape(of code: UInt16, style: Style = .minimal, to output: inout [UInt8]) {
        output.append(backslash)
        let isLettered: Bool = style.lettered >> code & 1 == 1
        switch code {
        case UInt16(quote), UInt16(backslash): output.append(UInt8(code))
        case 0x08 where isLettered: output.append(UInt8(ascii: "b"))
        case 0x09 where isLettered: output.append(UInt8(ascii: "t"))
        case 0x0A where isLettered: output.append(UInt8(ascii: "n"))
        case 0x0C where isLettered: output.append(UInt8(ascii: "f"))
        case 0x0D where isLettered: output.append(UInt8(ascii: "r"))
        default:
            output.append(UInt8(ascii: "u"))
            for shift in stride(from: 12, through: 0, by: -4) {
                let digit = UInt8(code >> shift & 15)
                output.append(digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "a") + digit - 10)
            }
        }
    }

    /// Reads from after an opening quotation mark to the closing one, and removes all that from `input`.
    /// - Returns: false if the string is malformed or does not end. `input` then begins where reading stopped.
    package static func unescape(_ input: inout ArraySlice<UInt8>, into text: inout [UInt8]) -> Bool {
        while let special = input.firstIndex(where: { $0 == quote || $0 == backslash }) {
            text.append(contentsOf: input[..<special])
            let isEnd = input[special] == quote
            input = input[(special + 1)...]
            if isEnd { return true }
            switch input.popFirst() {
            case quote: text.append(quote)
            case backslash: text.append(backslash)
            case UInt8(ascii: "/"): text.append(UInt8(ascii: "/"))
            case UInt8(ascii: "b"): text.append(0x08)
            case UInt8(ascii: "t"): text.append(0x09)
            case UInt8(ascii: "n"): text.append(0x0A)
            case UInt8(ascii: "f"): text.append(0x0C)
            case UInt8(ascii: "r"): text.append(0x0D)
            case UInt8(ascii: "u"): guard unescapeCode(&input, into: &text) else { return false }
            default: return false
            }
        }
        input = input[input.endIndex...]
        return false
    }

    private static func unescapeCode(_ input: inout ArraySlice<UInt8>, into text: inout [UInt8]) -> Bool {
        guard let first = codeUnit(&input) else { return false }
        if let scalar = Unicode.Scalar(first) {
            text.append(contentsOf: scalar.utf8)
            return true
        }
        var units: [UInt16] = [first]
        // A high surrogate stands for a character only together with the low one after it.
        if UTF16.isLeadSurrogate(first), input.starts(with: #"\u"#.utf8) {
            input = input.dropFirst(2)
            guard let second = codeUnit(&input) else { return false }
            units.append(second)
        }
        text.append(contentsOf: String(decoding: units, as: UTF16.self).utf8)
        return true
    }

    private static func codeUnit(_ input: inout ArraySlice<UInt8>) -> UInt16? {
        guard input.count >= 4, let unit = UInt16(String(decoding: input.prefix(4), as: UTF8.self), radix: 16)
        else { return nil }
        input = input.dropFirst(4)
        return unit
    }
}

/// Multi-byte characters of UTF-8.
package enum UTF8Sequence {
    /// The length that a first byte announces. 0 if the byte cannot begin a multi-byte character.
    package static func length(lead: UInt8) -> Int {
        switch lead {
        case 0xC2...0xDF: 2
        case 0xE0...0xEF: 3
        case 0xF0...0xF4: 4
        default: 0
        }
    }

    /// The length of the multi-byte character at `index`. 0 if it is incomplete, overlong or a surrogate.
    static func validLength(in text: Span<UInt8>, at index: Int) -> Int {
        let length = length(lead: text[index])
        guard length > 0, index + length <= text.count else { return 0 }
        for offset in 1..<length where text[index + offset] & 0xC0 != 0x80 { return 0 }
        return switch (text[index], text[index + 1]) {
        case (0xE0, ..<0xA0), (0xED, 0xA0...), (0xF0, ..<0x90), (0xF4, 0x90...): 0
        default: length
        }
    }
}
