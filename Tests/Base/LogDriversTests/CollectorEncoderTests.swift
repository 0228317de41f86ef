import LogDrivers
import Ports
import SwarmCore
import Testing

/// The scenario `log-drivers.sh` compares the common cases with Docker's bytes. These are the remaining ones.
@Suite struct CollectorEncoderTests {
    private static let time = Timestamp(nanoseconds: 1_699_000_000_012_345_678)

    private func packets(
        _ driver: LogDriver, _ options: [String: String], _ texts: [String], zone: Int = 0
    ) throws -> [[UInt8]] {
        let collector = try #require(try Collector(driver: driver, options: options))
        let encoder = CollectorEncoder(
            format: collector.format, envelope: try LogEnvelope(driver: driver, options: options, origin: .example),
            host: .init(processID: 7, secondsEastOfUTC: { _ in zone }, compress: { _, _ in nil }))
        var fragments = FragmentCounter()
        let lines = texts.map { LogLine(time: Self.time, stream: .stderr, text: Array($0.utf8)) }
        return encoder.encode(lines, fragments: &fragments).flatMap(\.packets)
    }

    @Test(
        arguments: [
            ([:], 3600, "<27>Nov  3 09:26:40 t[7]: hi\n"),
            (["syslog-format": "rfc3164", "syslog-facility": "local0"], 0, "<131>Nov  3 08:26:40 node1 t[7]: hi\n"),
            (["syslog-format": "rfc5424micro"], -12_600, "<27>1 2023-11-03T04:56:40.012345-03:30 node1 t 7 t - hi\n"),
            (
                ["syslog-format": "rfc5424", "syslog-address": "tcp+tls://a"], 0,
                "44 <27>1 2023-11-03T08:26:40Z node1 t 7 t - hi\n"
            ),
            (["tag": "a\nb"], 0, "<27>Nov  3 08:26:40 a b[7]: hi\n"),
        ] as [([String: String], Int, String)])
    func `syslog has local time and leaves out empty lines`(options: [String: String], zone: Int, text: String) throws {
        let sent = try packets(.syslog, options.merging(["tag": "t"]) { own, _ in own }, ["", "hi"], zone: zone)
        #expect(sent.map { String(decoding: $0, as: UTF8.self) } == [text])
    }

    @Test func `a newline in a journal field cannot begin another field`() throws {
        let entry = String(
            decoding: try packets(.journald, ["tag": "a\nB=c", "labels": "a.b"], ["hi"])[0], as: UTF8.self)
        #expect(entry.hasPrefix("PRIORITY=3\nMESSAGE=hi\n"))
        #expect(entry.contains("\nA_B=c\n"))
        #expect(entry.hasSuffix("SYSLOG_IDENTIFIER\n\u{5}\0\0\0\0\0\0\0a\nB=c\n"))
    }

    @Test func `a GELF message has at most 128 chunks`() throws {
        let options = ["gelf-address": "udp://a:1", "gelf-compression-type": "none"]
        let chunks = try packets(.gelf, options, [String(repeating: "x", count: 3000)])
        #expect(chunks.map { Array($0[10..<12]) } == [[0, 3], [1, 3], [2, 3]])
        #expect(Set(chunks.map { $0.prefix(10) }).count == 1)
        #expect(chunks[0].count == 1420)
        #expect(try packets(.gelf, options, [String(repeating: "x", count: 200_000)]) == [])
    }
}
