extension StringProtocol {
    /// Writes each byte as `%xx`, except ASCII's letters and digits and the ASCII characters of `plain`.
    package func percentEncoded(keeping plain: String, uppercase: Bool = false) -> String {
        utf8.reduce(into: "") { text, byte in
            if byte.isAlphanumeric || byte < 0x80 && plain.utf8.contains(byte) {
                return text.unicodeScalars.append(Unicode.Scalar(byte))
            }
            text += (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: uppercase)
        }
    }

    /// Writes a part of a URL as RFC 3986 asks: only unreserved characters and those of `plain` stay.
    package func urlEncoded(keeping plain: String = "") -> String {
        percentEncoded(keeping: plain + "-._~", uppercase: true)
    }

    /// Replaces each `%XX` of a URL by its byte. A `%` without two digits stays.
    package var percentDecodedBytes: [UInt8] { percentDecoding.bytes }

    /// The same as text, or nil if a `%` lacks its two digits or the bytes are not UTF-8.
    package var percentDecoded: String? {
        let (bytes, isValid) = percentDecoding
        return isValid ? String(validating: bytes, as: UTF8.self) : nil
    }

    private var percentDecoding: (bytes: [UInt8], isValid: Bool) {
        let parts = Array(utf8).split(separator: UInt8(ascii: "%"), omittingEmptySubsequences: false)
        var bytes = Array(parts[0])
        var isValid = true
        for part in parts.dropFirst() {
            let digits = part.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
            isValid = isValid && digits.count == 2
            bytes.append(digits.count == 2 ? UInt8(digits[0] << 4 | digits[1]) : UInt8(ascii: "%"))
            bytes += part.dropFirst(digits.count == 2 ? 2 : 0)
        }
        return (bytes, isValid)
    }
}
