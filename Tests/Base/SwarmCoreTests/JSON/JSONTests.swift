import Foundation
import SwarmCore
import Testing

@Suite struct JSONTests {
    @Test func `JSON keeps order, digits and every character`() throws {
        let text =
            #"{"b":[1,2.50,-1e3,12345678901234567890],"a":{"x":null,"y":true,"z":false},"#
            + #""s":"\u00e9\ud83d\ude00\n\"\\/"}"#
        let value = try JSONValue(parsing: Array(text.utf8))
        #expect(
            value.compact
                == #"{"b":[1,2.50,-1e3,12345678901234567890],"a":{"x":null,"y":true,"z":false},"s":"é😀\n\"\\/"}"#
        )
    }

    @Test(arguments: ["", "{", "[1,]", "{\"a\"}", "tru", "\"abc", "1 2", String(repeating: "[", count: 1000)])
    func `what is no JSON is refused`(_ text: String) {
        #expect(throws: SwarmError.self) { try JSONValue(parsing: Array(text.utf8)) }
    }

    @Test(arguments: ["[-]", "[0e+]", "[-2.]"])
    func `a number ends with a digit`(_ text: String) {
        #expect(throws: SwarmError.self) { try JSONValue(parsing: Array(text.utf8)) }
    }

    @Test(
        arguments: [
            ("nonsense", nil), (#"{"a":"#, nil), (#"{"a":1}"#, nil), (String(repeating: "[", count: 1000), nil),
            ("{} x", "unexpected content after JSON"),
            ("[1,]", "invalid JSON: invalid character ']' looking for beginning of value"),
            ("{ a", "invalid JSON: invalid character 'a' looking for beginning of object key string"),
            (#"{"a" 1}"#, "invalid JSON: invalid character '1' after object key"),
            (#"{"a":1 "b"}"#, "invalid JSON: invalid character '\"' after object key:value pair"),
            ("[[1 2]]", "invalid JSON: invalid character '2' after array element"),
        ] as [(String, String?)])
    func `a syntax error has Go's words`(text: String, words: String?) {
        #expect(JSONValue.syntaxError(in: Array(text.utf8)) == words)
    }

    @Test func `a member keeps its first place`() {
        var object = JSONValue([("b", 1), ("a", [true, "x"]), ("b", 2), ("c", [:])])
        #expect(object.compact == #"{"b":2,"a":[true,"x"],"c":{}}"#)
        object["a"] = .null
        object["b"] = nil
        object["b"] = 3
        #expect(object.compact == #"{"a":null,"c":{},"b":3}"#)
    }

    @Test func `a value passes through Codable`() throws {
        let text = #"{"a":[null,true,"1",9007199254740993,1.5],"b":{}}"#
        let value = try JSONDecoder().decode(JSONValue.self, from: Data(text.utf8))
        #expect(value.compact == text)
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        #expect(String(decoding: try encoder.encode(value), as: UTF8.self) == text)
    }

    @Test func `a style chooses the escapes`() {
        let text = "\"\t\u{8}<\u{2028}é"
        #expect(JSONString.quoted(text) == #""\"\t\u0008<\#u{2028}é""#)
        let style = JSONString.Style(lettered: "\u{8}", escapesMarkup: true, escapesSeparators: true)
        #expect(JSONString.quoted(text, style: style) == #""\"\u0009\b\u003c\u2028é""#)
    }
}
