import LogDrivers
import Ports
import SwarmCore
import Testing

/// `syslog-format=swarm`. The scenario `central-logs.sh` sends it to VictoriaLogs.
@Suite struct SwarmFormatTests {
    private static let start: String = "<30>1 2023-11-03T08:26:40.012345Z node1 0123456789ab - - "
    private static let names: String = #"service="shop_web" task="shop_web.1.t" node="n1"]"#

    private func message(
        _ text: String = "hi", stack: String? = "shop", isTask: Bool = true, options extra: [String: String] = [:]
    ) throws -> String {
        let options: [String: String] = ["syslog-format": "swarm"].merging(extra) { $1 }
        var origin: LogOrigin = .example
        origin.labels["com.docker.stack.namespace"] = "forged"
        if isTask { origin.task = TaskOrigin(stack: stack, service: "shop_web", task: "shop_web.1.t", node: "n1") }
        let collector: Collector = try #require(try Collector(driver: .syslog, options: options))
        let encoder: CollectorEncoder = CollectorEncoder(
            format: collector.format, envelope: try LogEnvelope(driver: .syslog, options: options, origin: origin),
            host: .init(processID: 7, secondsEastOfUTC: { _ in 3600 }, compress: { _, _ in nil }))
        var fragments: FragmentCounter = FragmentCounter()
        let time: Timestamp = Timestamp(nanoseconds: 1_699_000_000_012_345_678)
        let line: LogLine = LogLine(time: time, stream: .stdout, text: Array(text.utf8))
        return String(decoding: encoder.encode([line], fragments: &fragments).flatMap(\.packets)[0], as: UTF8.self)
    }

    @Test func `a line has the names of its task, and none that it lacks`() throws {
        #expect(try message() == Self.start + #"[swarm stack="shop" \#(Self.names) hi"# + "\n")
        #expect(try message(stack: nil) == Self.start + "[swarm \(Self.names) hi\n")
        #expect(try message(isTask: false) == Self.start + "- hi\n")
    }

    @Test(arguments: ["tcp://a", "tcp+tls://a"])
    func `a message on a connection has its length in place of a newline`(address: String) throws {
        let expected: String = Self.start + "- hi"
        #expect(try message(isTask: false, options: ["syslog-address": address]) == "\(expected.count) \(expected)")
    }

    @Test func `no name or tag can end its field`() throws {
        let escaped: String = #"[swarm stack="a%22%5d%5c%20%25%0a%c3%a9" \#(Self.names) hi"#
        #expect(try message(stack: "a\"]\\ %\né") == Self.start + escaped + "\n")
        #expect(try message(stack: String(repeating: "x", count: 300_000)).count < 1200)
        let words: [Substring] = try message(options: ["tag": String(repeating: "a b", count: 30)])
            .split(separator: " ")
        #expect(words[3].count == 48 && words[6] == "[swarm")
    }

    @Test(arguments: [
        ("@cee: {}", #"\@cee: {}"#), (" \u{FEFF}@cee:{}", "\\ \u{FEFF}@cee:{}"), ("CEF:0|a", #"\CEF:0|a"#),
        ("a @cee: {}", "a @cee: {}"), (#"[swarm stack="b"]"#, #"[swarm stack="b"]"#),
    ])
    func `a collector finds no fields in a line`(text: String, sent: String) throws {
        #expect(try message(text).hasSuffix(Self.names + " " + sent + "\n"))
    }

    @Test func `the other formats lack the names`() throws {
        #expect(try message(options: ["syslog-format": "rfc5424"]).hasSuffix(" 7 0123456789ab - hi\n"))
    }
}
