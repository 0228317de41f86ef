import Foundation
import LogDrivers
import Ports
import SwarmCore
import Testing

@testable import ContainerdRuntime

@Suite(.timeLimit(.minutes(1))) struct LogRotationTests {
    private let scratch: ScratchDirectory

    init() throws { scratch = try ScratchDirectory() }

    private func open(bytesMax: Int, filesMax: Int, compresses: Bool = false) -> LogFile {
        LogFile(
            path: scratch.path + "/c-json.log", format: .json(attributes: [:]),
            retention: LogRetention(bytesMax: bytesMax, filesMax: filesMax, compresses: compresses))
    }

    private func burst(_ log: LogFile, _ numbers: Range<Int>) {
        log.append(.stdout, numbers.map { Array(String($0).utf8)[...] }, false)
    }

    private func pieces(_ log: LogFile, from position: inout LogPosition) -> [String] {
        LogPieceTests.drain(log, from: &position, bytesMax: 100_000).flatMap(LogPieceTests.texts)
    }

    @Test func `one burst is spread over files of at most max-size`() async throws {
        let log = open(bytesMax: 1000, filesMax: 10)
        burst(log, 0..<100)
        #expect(scratch.shell("find . -type f -size +1000c") == "")
        #expect(scratch.shell("ls | head -3") == "c-json.log c-json.log.1 c-json.log.2")
        var position = LogPosition.beginning
        let lines = LogPieceTests.drain(log, from: &position, bytesMax: 100).flatMap(LogPieceTests.texts)
        #expect(lines == (0..<100).map(String.init))
    }

    @Test func `compressed files are read by zcat, by tail and from a position, also after a restart`() async throws {
        let log = open(bytesMax: 600_000, filesMax: 3, compresses: true)
        burst(log, 0..<10)
        var position = LogPosition.beginning
        #expect(pieces(log, from: &position).count == 10)
        burst(log, 10..<20_000)
        while scratch.shell("ls -A") != "c-json.log c-json.log.1.gz c-json.log.2.gz" {
            try await Task.sleep(for: .milliseconds(20))
        }
        #expect(scratch.shell("zcat -f c-json.log.2.gz c-json.log.1.gz c-json.log | wc -l") == "20000")
        let reopened = open(bytesMax: 600_000, filesMax: 3, compresses: true)
        #expect(pieces(reopened, from: &position) == (10..<20_000).map(String.init))
        #expect(try await LogFileTests.read(reopened) { $0.tail = 15_000 } == (5000..<20_000).map(String.init))
    }

    @Test func `a log that is truncated in place goes on without repeating older files`() async throws {
        let log = open(bytesMax: 1000, filesMax: 2)
        burst(log, 0..<20)
        var position = LogPosition.beginning
        #expect(pieces(log, from: &position).count == 20)
        scratch.shell(": >c-json.log")
        #expect(pieces(log, from: &position) == [])
        LogFileTests.append(log, "after")
        #expect(pieces(log, from: &position) == ["after"])
        #expect(try await LogFileTests.read(log) { $0.tail = 1 } == ["after"])
    }

    @Test func `tail counts a long line once, also across files`() async throws {
        let log = open(bytesMax: 20_000, filesMax: 5)
        let fragment = [UInt8](repeating: 120, count: LineSplitter.fragmentBytesMax)
        LogFileTests.append(log, "before")
        for _ in 0..<3 { log.append(.stdout, [fragment[...]], true) }
        LogFileTests.append(log, "end")
        #expect(try await LogFileTests.read(log) { $0.tail = 1 }.map(\.count) == [16_384, 16_384, 16_384, 3])
    }
}
