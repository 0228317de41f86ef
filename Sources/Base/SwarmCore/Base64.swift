import FoundationEssentials

/// Base64 (RFC 4648) for arrays of bytes. Each caller chooses how strictly to decode.
package enum Base64 {
    private static let padding = UInt8(ascii: "=")

    package static func encode(_ bytes: [UInt8], padded: Bool = true) -> [UInt8] {
        Array(Data(bytes).base64EncodedData(options: padded ? [] : .omitPaddingCharacter))
    }

    package static func string(_ bytes: [UInt8], padded: Bool = true) -> String {
        String(decoding: encode(bytes, padded: padded), as: UTF8.self)
    }

    /// In the alphabet for URLs. JSON Web Tokens and keys have no padding, and Docker's headers do.
    package static func urlString(_ bytes: [UInt8], padded: Bool = false) -> String {
        Data(bytes).base64EncodedString(options: [.base64URLAlphabet, padded ? [] : .omitPaddingCharacter])
    }

    /// Decodes the canonical form only, so that one value has exactly one text.
    ///
    /// Returns nil for a foreign character, missing or needless padding, or bits set beyond the last byte.
    package static func decode(_ text: [UInt8], padded: Bool = true) -> [UInt8]? {
        decodeWithAnyPadding(text).flatMap { encode($0, padded: padded) == text ? $0 : nil }
    }

    /// Decodes either alphabet, with line breaks anywhere, and with or without padding, because clients differ.
    package static func decode(lenient text: String) -> [UInt8]? {
        var digits: [UInt8] = []
        digits.reserveCapacity(text.utf8.count + 3)
        for byte in text.utf8 where byte != 0x0a && byte != 0x0d {
            digits.append(byte == UInt8(ascii: "-") ? 0x2b : byte == UInt8(ascii: "_") ? 0x2f : byte)
        }
        return decodeWithAnyPadding(digits)
    }

    private static func decodeWithAnyPadding(_ text: [UInt8]) -> [UInt8]? {
        var digits = text
        for _ in 0..<2 where digits.last == padding { digits.removeLast() }
        // Foundation reads some misplaced padding as data.
        guard !digits.contains(padding) else { return nil }
        digits += repeatElement(padding, count: -digits.count & 3)
        return Data(base64Encoded: Data(digits)).map(Array.init)
    }
}
