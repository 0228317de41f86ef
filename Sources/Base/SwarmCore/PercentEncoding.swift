extension StringProtocol {
    /// Writes each byte as `%xx`, except ASCII's letters and digits and the ASCII characters of `plain`.
    package func percentEncoded(keeping plain: String, uppercase: Bool = false) -> String {
        utf8.reduce(into: "") { text, byte in
            let character: Character = Character(Unicode.Scalar(byte))
            if character.isASCII, character.isLetter || character.isNumber || plain.utf8.contains(byte) {
                return text.append(character)
            }
            text += (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: uppercase)
        }
    }

    /// Replaces each `%XX` of a URL by its byte. A `%` without two digits stays.
    package var percentDecodedBytes: [UInt8] {
        var (rest, bytes): (ArraySlice<UInt8>, [UInt8]) = (Array(utf8)[...], [])
        while let byte = rest.popFirst() {
            let digits = String(decoding: rest.prefix(2), as: UTF8.self)
            if byte == UInt8(ascii: "%"), digits.count == 2, let value = UInt8(digits, radix: 16) {
                bytes.append(value)
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte)
            }
        }
        return bytes
    }
}
