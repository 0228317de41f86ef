import Testing

@testable import Compose

@Suite struct YAMLReaderTests {
    private static let check = "; check the indentation, brackets and quotes"
    private static let fromLine1 = " that begins at line 1" + check

    private func read(_ text: String) throws -> Value {
        try #require(try YAMLReader.read(Array(text.utf8), file: "f").document)
    }

    private func problem(_ text: String) -> String {
        do throws(YAMLProblem) {
            let (_, duplicates) = try YAMLReader.read(Array(text.utf8), file: "f")
            return duplicates.map { "\($0.position): \($0.message)" }.joined(separator: "\n")
        } catch {
            return "\(error.position): \(error.message)"
        }
    }

    @Test func `every value and key knows its place`() throws {
        let value = try read("a: 1\nb:\n  - x\n  - {c: é, d: 2}\n")
        #expect(value.keyPosition("b").description == "f:2:1")
        let items = try #require(value["b"]?.list)
        #expect(items.map(\.position.description) == ["f:3:5", "f:4:5"])
        #expect(items[1].keyPosition("d").description == "f:4:12")
        #expect(items[1]["d"]?.position.description == "f:4:15")
    }

    @Test func `what an alias brings keeps the place where it was written`() throws {
        let value = try read("a: &a {x: 1}\nb: *a\nc: {<<: *a, y: 2}")
        #expect(value["b"]?["x"]?.position.description == "f:1:11")
        #expect(value["c"]?.entries?.map(\.key) == ["y", "x"])
    }

    @Test(arguments: [
        ("a: b: c", "f:1:5: mapping values are not allowed in this context" + check),
        ("a: 1\n b: 2", "f:2:3: mapping values are not allowed in this context" + check),
        ("a: 1\nb\n\nc: 2", "f:2:1: could not find expected ':'" + check),
        ("a:\n  - b\n c: 1", "f:3:2: did not find expected key while parsing a block mapping" + fromLine1),
        ("a: [1", "f:1:6: did not find expected ',' or ']' while parsing a flow sequence" + fromLine1),
        ("a: {b: 1}}", "f:1:10: did not find expected key while parsing a block mapping" + fromLine1),
        ("\ta: 1", "f:1:1: found character that cannot start any token; a tab cannot indent: replace it with spaces"),
        ("a: *b", "f:1:4: unknown anchor 'b' referenced"), ("a: *b.c", "f:1:4: unknown anchor 'b.c' referenced"),
        ("a: 'x", "f:1:6: found unexpected end of stream while scanning a quoted scalar" + fromLine1),
        (
            "a: \"\\z\"",
            "f:1:5: found unknown escape character while parsing a quoted scalar that begins at line 1; double the "
                + "backslash, or use single quotes"
        ),
        ("a: ['${A:?}', @]", "f:1:15: found character that cannot start any token" + check),
        ("# a\n%TAG ! b\n---\na: 1", "f:2:1: %TAG directives are not read: remove this line"),
        ("  a: 1\nb: 2", "f:2:1: did not find expected <document start>" + check),
        ("1: a", "f:1:1: the key 1 is an integer: put it in quotes"),
        (
            "a: 1\nb: 2\na: 3\nb: 4",
            "f:3:1: mapping key \"a\" already defined at line 1\nf:4:1: mapping key \"b\" already defined at line 2"
        ),
        ("a:\n  \"\u{1}\"", "f:2:1: control characters are not allowed: remove them"),
        ("- a\nb: 1", "f:2:1: did not find expected '-' indicator while parsing a block collection" + fromLine1),
        ("a: - b", "f:1:4: block sequence entries are not allowed in this context" + check),
        ("a: !!int x", "f:1:4: cannot decode a string `x` as a !!int"),
    ])
    func `what is wrong is said with its place`(text: String, complaint: String) {
        #expect(problem(text) == complaint)
    }

    @Test(arguments: [
        ("a: 1\n\t\n \t# b\nc:\t2\t\n", "{a: 1, c: 2}"), ("a:\n-\tb\n- \t- c", "a: [b, [c]]"),
        ("a: |\n  \tb\n  \t# c\n  \t\n\t\nd: 1", #"{a: "\tb\n\t# c\n\t\n", d: 1}"#),
        ("a: |\n  b\n\t\n  # c\n", #"a: "b\n\n# c\n""#), ("a: \"b\n\t\n  c\"", #"a: "b\nc""#),
        ("a: &php8.3 x\nb: [*php8.3, '*a.b', c&d.e]", #"{a: x, b: [x, "\x2aa.b", "c\x26d.e"]}"#),
        ("a: [:80, ?b, c:?d, e:]", #"a: ["\x3a80", "\x3fb", "c\x3a?d", "e\x3a"]"#),
        ("a: {b:, c: :1, d:}", #"a: {b: null, c: "\x3a1", d: null}"#), (#"{"a":[1],"b" :2}"#, "{a: [1], b: 2}"),
        (#"a: ["\'", "\\'", '\', b\']"#, #"a: ["'", "\x5c'", "\x5c", "b\x5c'"]"#),
        ("# \u{92}\na: b\u{92}", #"a: "b\x92""#), ("a: \"b \u{2028} c\"", #"a: "b \L c""#),
        ("a:\n  |\n  b\n  \t# c\n  -\td\n\t\ne: 1", #"{a: "b\n\t# c\n-\td\n", e: 1}"#),
        ("a: \"b\n  -\tc\"", #"a: "b -\tc""#), ("a: # b -> c\n  d: 1\n  \t\n  e: 2", "a: {d: 1, e: 2}"),
        ("a: | # b\n  \tc", #"a: "\tc""#), (#"{"a":,"b":}"#, "{a: null, b: null}"),
        ("a: &b:c/d e\nf: *b:c/d", "{a: e, f: e}"), ("a: R &D.x\u{200c}", #"a: "R \x26D.x\u200c""#),
        ("a: !!binary |\n  Zm9v\n  Yg = =\n", "a: foob"),
    ])
    func `forms that libyaml alone would refuse or misread`(written: String, plain: String) throws {
        #expect(try read(written).hasSameContent(as: read(plain)))
    }

    @Test func `bytes that are no text are refused`() {
        #expect(throws: YAMLProblem.self) { try YAMLReader.read([0x61, 0x3a, 0xff], file: "f") }
    }

    @Test func `a byte order mark, carriage returns and document marks are passed over`() throws {
        let value = try read("\u{feff}%YAML 1.2\r\n---\r\na: 1\r\nb: |\r\n  x\r\n  y\r\n...\r\nc: 2\r\n")
        #expect(value.entries?.map(\.key) == ["a", "b"])
        #expect(value["b"]?.string == "x\r\ny\r\n" || value["b"]?.string == "x\ny\n")
    }

    @Test func `text that was written is read back`() throws {
        let texts = [
            "", " ", "a", "a b", "- a", "a: b", "#", "'", "\"", "a\nb", "\na", "a\n", "a\n\n", " a\nb", "true",
            "12", "1e3",
            "~", "é😀", "\t", "a\tb\n", "a \nb", "\u{7}", "\u{85}", "\u{2028}", "|", "---", "a #b", "y", "0:0", "[",
            "2001-01-01",
        ]
        for text in texts {
            for value in [
                Value(.string(text), at: Position(file: "")),
                Value(.list([Value(.string(text), at: Position(file: ""))]), at: Position(file: "")),
            ] {
                let written = YAMLWriter.write(
                    Value(
                        .map([Value.Entry(key: "k", keyPosition: Position(file: ""), value: value)]),
                        at: Position(file: "")))
                let back = try read(written)
                #expect((back["k"]?.string ?? back["k"]?.list?.first?.string) == text, "\(written)")
            }
        }
    }

    @Test func `numbers print as Go prints them`() {
        let cases: [(Double, String)] = [
            (1, "1"), (1.5, "1.5"), (0, "0"), (-0.0, "-0"), (1e20, "1e+20"), (123456.0, "123456"),
            (1_000_000, "1e+06"),
            (0.0001, "0.0001"), (0.00001, "1e-05"), (123456789.123456789, "1.2345678912345679e+08"), (100, "100"),
            (0.30000000000000004, "0.30000000000000004"), (1.5e300, "1.5e+300"),
            (Double.leastNonzeroMagnitude, "5e-324"),
        ]
        for (number, text) in cases { #expect(GoNumber.format(number) == text) }
    }
}
