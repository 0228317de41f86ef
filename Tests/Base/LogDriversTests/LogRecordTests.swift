import LogDrivers
import Ports
import SwarmCore
import Testing

@Suite struct LogRecordTests {
    private static let time = Timestamp(nanoseconds: 1_700_000_000_012_300_000)

    private func record(_ line: LogLine, _ format: LogRecordEncoder.Format) -> [UInt8] {
        var (encoder, output) = (LogRecordEncoder(format), [UInt8]())
        encoder.append(line.text[...], stream: line.stream, time: line.time, isPartial: line.isPartial, to: &output)
        return output
    }

    @Test func `a JSON record has Docker's members and escapes`() {
        let text = Array("<é> \"\\\t\r\u{2028}".utf8) + [0xFF, 0xED, 0xA0, 0x80]
        let bytes = record(
            LogLine(time: Self.time, stream: .stderr, text: text), .json(attributes: ["b": "2", "a": "&"]))
        let expected =
            #"{"log":"\u003cé\u003e \"\\\u0009\r\u2028\ufffd\ufffd\ufffd\ufffd\n","stream":"stderr","#
            + #""attrs":{"a":"\u0026","b":"2"},"time":"2023-11-14T22:13:20.0123Z"}"# + "\n"
        #expect(String(decoding: bytes, as: UTF8.self) == expected)
    }

    @Test func `random lines survive both formats, and no prefix of a JSON record parses`() {
        var (generator, parser) = (SeededGenerator(seed: 1), LogRecordParser())
        let pieces = ["a", "\"", "\\", "\0", "\r", "é", "🙂", "\u{2029}", "&", " ", "Z\"}", #"","stream":"stderr""#]
        for round in 0..<500 {
            let text = (0..<round % 12).compactMap { _ in pieces.randomElement(using: &generator) }.joined()
            let fraction = round % 5 == 0 ? 0 : Int64.random(in: 0..<1_000_000_000, using: &generator)
            let line = LogLine(
                time: Timestamp(nanoseconds: Int64(round / 3) * 1_000_000_000 + fraction),
                stream: round % 2 == 0 ? .stdout : .stderr, text: Array(text.utf8), isPartial: round % 7 == 0)
            let json = record(line, .json(attributes: ["time": "x"])).dropLast()
            #expect(parser.parse(json) == line)
            #expect(parser.parse(record(line, .text).dropLast()) == line)
            #expect((0..<json.count).compactMap { parser.parse(json.prefix($0)) } == [])
        }
    }

    @Test(arguments: 0..<4) func `a long line is split between characters and joined again`(shift: Int) {
        let text = Array((String(repeating: "x", count: shift) + String(repeating: "🙂", count: 20_000)).utf8)
        var (splitter, parser, joiner) = (LineSplitter(), LogRecordParser(), LongLineJoiner<Int>())
        var lines: [[UInt8]] = []
        let output = Array("first\n".utf8) + text + Array("\n\nrest".utf8)
        for start in stride(from: 0, to: output.count, by: 7001) {
            splitter.split(output.dropFirst(start).prefix(7001)) { texts, isPartial in
                for text in texts {
                    #expect(text.count <= LineSplitter.fragmentBytesMax)
                    let line = LogLine(time: Self.time, stream: .stdout, text: Array(text), isPartial: isPartial)
                    let stored = parser.parse(record(line, .json(attributes: [:])).dropLast())
                    if let whole = stored.flatMap({ joiner.add($0, from: 1) }) { lines.append(whole.text) }
                }
            }
        }
        #expect(lines == [Array("first".utf8), text, []])
        #expect(splitter.takeUnfinishedLine() == Array("rest".utf8))
    }

    @Test func `the joiner holds a bounded number of bytes`() {
        var joiner = LongLineJoiner<Int>(bytesMax: 40_000)
        let fragment = LogLine(
            time: Self.time, stream: .stdout, text: .init(repeating: 1, count: 16_384), isPartial: true)
        #expect([1, 2, 1].map { joiner.add(fragment, from: $0)?.text.count } == [nil, nil, 32_768])
        #expect(joiner.takeUnfinishedLines().map(\.source) == [2])
    }
}
