import SwarmCore
import Testing

@Suite struct SettingsFileTests {
    private func entries(_ text: String) -> [SettingsFile.Entry] { SettingsFile(Array(text.utf8)).entries }

    @Test(arguments: [
        ("A=", ""), ("A=\"\"", ""), ("A= # none", ""), ("A=#1 # first", "#1"), ("A=a b \t", "a b"),
        ("\texport  A = a=1\t# it's \"fast\" \\", "a=1"), ("\u{a0}A\u{a0}=\u{a0}a\u{a0}", "a"),
        ("A=http://u:p#w$x@h", "http://u:p#w$x@h"), (#"A=DOMAIN\ann's"#, #"DOMAIN\ann's"#),
        (##"A=" a #\"b\" \\ \$ \n"# c"##, ##" a #"b" \ $ \n"##), (#"A='${a} \' # c"#, #"${a} \"#),
        ("A=a,\\\nb,\\ \nc=1", "a,b,c=1"), ("A=\"a \\\nb\"", "a b"), ("; c\n \t\n# c \\\nA=a", "a"),
    ])
    func `usual forms are understood`(text: String, value: String) {
        #expect(entries(text).map { [$0.name, $0.value] + $0.warnings } == [["A", value]])
    }

    @Test(arguments: [
        ("A=\"a", "\"a", "quotes"), ("A='a','b'", "'a','b'", "quotes"), ("A=“a b”", "a b", "curly quotes"),
        ("A=k=\"a #b\"", "k=\"a #b\"", "quotes inside"), ("A=k='a'", "k='a'", "quotes inside"),
        ("A=room #4", "room", "comment"), ("A=a ; b", "a ; b", "comment"), ("A=a\u{a0}b", "a\u{a0}b", "U+00A0"),
        ("A=\u{200b}a", "\u{200b}a", "U+200B"), ("A=${HOME}", "${HOME}", "variables"),
        ("A=a\\\nSWARMD_B=b", "a\\", "backslash"),
    ])
    func `doubtful forms get a warning`(text: String, value: String, word: String) throws {
        let entry = try #require(entries("\n" + text).first)
        #expect(entry.value == value && entry.line == 2)
        #expect(entry.warnings.count == 1 && entry.warnings[0].contains(word))
    }
}
