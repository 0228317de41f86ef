import Events
import FoundationEssentials
import SwarmCore
import Testing

@Suite struct LogEncoderTests {
    private let time = Timestamp(nanoseconds: 1_700_000_000_500_000_000)

    /// The logfmt form of a value.
    private func encoded(_ value: String) -> String {
        let line = LogEncoder(.logfmt).encode(LogEntry(.info, "m", fields: ["v": value]), at: time)
        return String(line.trimmingPrefix("time=2023-11-14T22:13:20.500000000Z level=info msg=m v=").dropLast())
    }

    @Test func `a line has the time, the level, the message and the sorted fields`() {
        let entry = LogEntry(.warning, event: "node.down", "node is down", ["node.name": "n1", "a": ""])
        let start = "time=2023-11-14T22:13:20.500000000Z level=warning"
        let expected = start + " msg=\"node is down\" a=\"\" event=node.down node.name=n1\n"
        #expect(LogEncoder(.logfmt).encode(entry, at: time) == expected)
        #expect(LogEncoder(.logfmt, hasPriorityPrefix: true).encode(entry, at: time) == "<4>" + expected)
    }

    @Test(arguments: [
        ("a=b", #""a=b""#), ("\"", #""\"""#), ("a\\", #""a\\""#), ("a\r\nlevel=error", #""a\r\nlevel=error""#),
        ("\u{1B}[2J", #""\u001b[2J""#), ("\u{0}\u{7F}\u{9B}", #""\u0000\u007f\u009b""#),
        ("\u{2028}\u{202E}", #""\u2028\u202e""#), ("\"\u{301}", "\"\\\"\u{301}\""), ("größe", "\"größe\""),
    ])
    func `special characters are quoted and escaped`(value: String, expected: String) {
        #expect(encoded(value) == expected)
    }

    @Test func `a JSON parser reads back any text`() throws {
        let value = String(decoding: Array(UInt8.min...UInt8.max), as: UTF8.self) + "\u{85}\u{2029}😀"
        let line = LogEncoder(.json).encode(LogEntry(.error, value, fields: ["level": "x", "a \"b": "y"]), at: time)
        #expect(line.utf8.filter { $0 < 0x20 } == [0x0A])
        let fields = try JSONDecoder().decode([String: String].self, from: Data(line.utf8))
        #expect(fields["msg"] == value)
        #expect([fields["level"], fields["_level"], fields["a__b"]] == ["error", "x", "y"])
    }

    @Test func `a long value is truncated between escapes`() {
        let expected = String(repeating: "\\u001b", count: LogEncoder.maximumValueBytes / 6)
        #expect(encoded(String(repeating: "\u{1B}", count: 100_000)) == "\"\(expected)...\"")
    }

    @Test func `tokens, keys and logins in URLs are hidden`() {
        let secret = String(repeating: "a1", count: 32)
        for prefix in ["swarmd_", "SWMTKN-1-", "SWMKEY-1-"] { #expect(encoded(prefix + secret) == "[hidden]") }
        #expect(encoded("postgres://app:p@ss@db/x,http://h/a@b") == "postgres://[hidden]@db/x,http://h/a@b")
        #expect(encoded("web@sha256:1") == "web@sha256:1")
    }
}
