extension UInt8 {
    /// Whether this is one of ASCII's letters and digits.
    package var isAlphanumeric: Bool { self &- 0x30 < 10 || (self | 0x20) &- 0x61 < 26 }
}

extension StringProtocol {
    /// Whether the text has only ASCII's letters and digits, and the ASCII characters of `marks`. It may be empty.
    package func isAlphanumeric(or marks: String) -> Bool {
        utf8.allSatisfy { $0.isAlphanumeric || marks.utf8.contains($0) }
    }
}
