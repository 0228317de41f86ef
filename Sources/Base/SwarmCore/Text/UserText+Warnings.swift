extension UserText {
    /// What an editor has probably added to a secret or a passphrase, which is used byte for byte all the same.
    package static func warning(aboutSecret bytes: [UInt8], dropsLineEnd: Bool = false) -> String? {
        if marks.contains(where: { bytes.starts(with: $0) }), UserText(bytes, name: "").isIntact {
            return "begins with a byte order mark, which is part of the value; if an editor added it, save the file "
                + "as UTF-8 without one"
        }
        guard !dropsLineEnd, bytes.suffix(2) == [0x0d, 0x0a], !bytes.dropLast().contains(0x0a) else { return nil }
        return "ends with a Windows line end (CRLF), which is part of the value; if an editor added it, remove it"
    }

    /// Whether a value of Docker's plain `NAME=value` files looks as if a shell or docker compose were to read it.
    package static func hasShellSyntax(_ value: String) -> Bool {
        guard let first = value.first, let last = value.last else { return false }
        return "\"'“”„‘’".contains(first) || first.isWhitespace || last.isWhitespace || value.contains("${")
            || value.contains(" #") || value.contains("\t#")
    }

    private static let marks: [[UInt8]] = [[0xef, 0xbb, 0xbf], [0xff, 0xfe], [0xfe, 0xff]]
}
