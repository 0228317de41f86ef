extension StringProtocol {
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
