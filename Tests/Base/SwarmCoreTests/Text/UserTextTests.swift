import SwarmCore
import Testing

@Suite struct UserTextTests {
    private func encodings(of text: String) -> [[UInt8]] {
        let wide: [[UInt8]] = text.utf16.map { [UInt8($0 >> 8), UInt8($0 & 0xff)] }
        let widest: [[UInt8]] = text.unicodeScalars.map { scalar in
            [24, 16, 8, 0].map { (shift: UInt32) in UInt8(truncatingIfNeeded: scalar.value >> shift) }
        }
        return [Array(text.utf8)] + [wide, widest].flatMap { [$0.flatMap { $0 }, $0.flatMap { $0.reversed() }] }
    }

    private func latin1(_ text: String) -> [UInt8] { text.unicodeScalars.map { UInt8($0.value) } }

    @Test(arguments: ["", "\u{feff}", "\u{feff}\u{feff}"], ["\n", "\r\n", "\r"])
    func `every encoding and line end gives the same text`(mark: String, end: String) throws {
        let written = "A=é😀\(end)\(end)B=\u{fffd}\(end)"
        for bytes in encodings(of: mark + written).prefix(mark.isEmpty ? 1 : 5) {
            #expect(try UserText.decode(bytes, name: "f") == "A=é😀\n\nB=\u{fffd}\n")
            #expect(try UserText.decode(bytes, name: "f", keepingLineEnds: true) == written)
        }
    }

    @Test(arguments: ["A=1\n", "# é\nA=1", "A"])
    func `wide text without a mark is refused`(text: String) {
        for bytes in encodings(of: text).dropFirst() {
            let error = #expect(throws: SwarmError.self) { try UserText.decode(bytes, name: "f") }
            #expect(error?.message.hasPrefix("f, line") == true && error?.message.hasSuffix(UserText.damage) == true)
            #expect(throws: SwarmError.self) { try UserText(bytes, name: "f").checked() }
            #expect(!SettingsFile(bytes).wasIgnored)
        }
    }

    @Test func `a bad unit in a comment of wide text costs no setting`() {
        let units = [0xfeff] + Array("# ".utf16) + [0xd83d] + Array("\r\nSWARMD_LABEL=a\r\n".utf16)
        #expect(SettingsFile(units.flatMap(\.bigEndianBytes)).entries.map(\.value) == ["a"])
    }

    @Test func `joined and empty files are read`() throws {
        #expect(try UserText.decode(Array("\u{feff}a\r\n\u{feff}b\rc\n".utf8), name: "f") == "a\nb\nc\n")
        for bytes in encodings(of: "\u{feff}") + [[]] { #expect(try UserText.decode(bytes, name: "f") == "") }
    }

    @Test func `an error in JSON has its line`() {
        let file = UserText(Array("\u{feff}{\r\"a\": 1,\r}".utf8), name: "f")
        let error = #expect(throws: SwarmError.self) { try JSONValue(parsing: file) }
        #expect(error?.message.hasPrefix("line 3: not valid JSON") == true)
    }

    @Test(
        arguments: [("\u{feff}a", "begins"), ("a\r\n", "ends"), ("a\n", nil), ("a\r\nb\r\n", nil)]
            as [(String, String?)])
    func `what an editor adds to a secret gets a warning`(secret: String, word: String?) {
        #expect(UserText.warning(aboutSecret: Array(secret.utf8)).map { String($0.prefix { $0 != " " }) } == word)
    }

    @Test func `a comment may be in another encoding`() throws {
        #expect(try UserText.decode(latin1("# é\na # é\n"), name: "f") == "# \u{fffd}\na # \u{fffd}\n")
    }

    @Test(arguments: [
        "# é\r\nA=é", "\rA=x#é", "\nA=\"x #é\"", "A=1\nB\0=\02\0", "\u{ff}\u{fe}\n\0A", "\u{ff}\u{fe}\n\0\0Ø",
    ])
    func `other damage is refused with its line`(text: String) {
        for keepsLineEnds in [false, true] {
            let error = #expect(throws: SwarmError.self) {
                try UserText.decode(latin1(text), name: "f", keepingLineEnds: keepsLineEnds)
            }
            #expect(error?.message == "f, line 2: this line is not UTF-8 text: save the file as UTF-8")
        }
    }
}
