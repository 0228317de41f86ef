import FoundationEssentials
import LogDrivers
import Logging
import Ports
import SwarmCore
import Testing

@testable import ContainerdRuntime

@Suite(.timeLimit(.minutes(5))) struct LogSearchTests {
    private static func withLog(
        isJSON: Bool, bytesMax: Int = 8 << 20, _ body: (LogFile, String) async throws -> Void
    ) async throws {
        try await LogFileTests.withLog { (_, base) async throws in
            let log = LogFile(
                path: base + "/searched", format: isJSON ? .json(attributes: ["tag": "hidden"]) : .text,
                retention: LogRetention(bytesMax: bytesMax, filesMax: 20, compresses: true))
            defer { log.closeFiles() }
            try await body(log, base)
        }
    }

    /// Searches in the smallest steps, as a manager would continue them.
    private static func search(
        _ log: LogFile, _ text: String, ignoresCase: Bool = false, _ change: (inout LogOptions) -> Void = { _ in }
    ) throws -> (lines: [String], steps: Int) {
        var options = LogOptions()
        options.search = try LogSearch(text, ignoresCase: ignoresCase)
        change(&options)
        var (piece, lines, steps) = (LogPiece(position: .beginning, hasMore: true), [String](), 0)
        while piece.hasMore, steps < 1000 {
            piece = log.piece(options, from: piece.position, bytesMax: 100, searchTime: .zero)
            (options.tail, lines, steps) = (piece.tailLeft, lines + LogPieceTests.texts(piece), steps + 1)
        }
        #expect(!piece.hasMore)
        return (lines, steps)
    }

    @Test(arguments: [true, false]) func `only a line's text matches, however it is stored`(isJSON: Bool) async throws {
        try await Self.withLog(isJSON: isJSON) { (log, _) async throws in
            let lines = [#"{"level":"Error"}"#, "a<b>&\tc", #"C:\new"#, "é 日\u{2028}", "\u{FFFD}x", "", "[z"]
            for line in lines { LogFileTests.append(log, line) }
            let texts = [#"":"E"#, "<b>&\t", #"\n"#, "日\u{2028}", "\u{FFFD}x", "stdout", "hidden", "u003c", " F ", "1"]
            for text in texts + ["error"] {
                #expect(try Self.search(log, text).lines == lines.filter { $0.contains(text) }, "\(text)")
            }
            #expect(try Self.search(log, "eRROR", ignoresCase: true).lines == [lines[0]])
            #expect(try Self.search(log, "{Z", ignoresCase: true).lines == [])
            #expect(try Self.search(log, "Error") { $0.stdout = false }.lines == [])
        }
    }

    @Test(arguments: [true, false]) func `a tail counts back from until`(isJSON: Bool) async throws {
        try await Self.withLog(isJSON: isJSON, bytesMax: 400_000) { (log, _) async throws in
            for number in 0..<1000 { LogFileTests.append(log, "\(number)" + String(repeating: "x", count: 1000)) }
            let all = log.piece(LogOptions(), from: .beginning, bytesMax: 4 << 20).lines
            try #require(all.count == 1000)
            for last in stride(from: 0, to: 1000, by: 111) {
                var options = LogOptions()
                (options.tail, options.until) = (2, all[last].time)
                let expected = all.filter { $0.time <= all[last].time }.suffix(2).map(\.text)
                #expect(log.piece(options, from: .beginning, bytesMax: 1 << 20).lines.map(\.text) == expected)
            }
        }
    }

    @Test func `a text is found at every offset`() async throws {
        try await Self.withLog(isJSON: false) { (log, _) async throws in
            let lines = (0..<120).map {
                String(repeating: "a", count: $0 / 2) + ($0 % 2 == 0 ? "abaaa" : "abaaa and more")
            }
            for line in lines { LogFileTests.append(log, line) }
            #expect(try Self.search(log, "abaaa").lines == lines)
            #expect(try Self.search(log, "acaaa").lines == [])
        }
    }

    @Test(arguments: [true, false]) func `a match may span fragments and files`(isJSON: Bool) async throws {
        try await Self.withLog(isJSON: isJSON, bytesMax: 40_000) { (log, _) async throws in
            let fragment = "dle" + String(repeating: "x", count: LineSplitter.fragmentBytesMax - 6) + "nee"
            for _ in 0..<3 { log.append(.stdout, [Array(fragment.utf8)[...]], true) }
            LogFileTests.append(log, "another needle", .stderr)
            LogFileTests.append(log, "end")
            let whole = fragment + fragment + fragment + "end"
            #expect(try Self.search(log, "needle").lines == ["another needle", whole])
            #expect(try Self.search(log, "end").lines == [whole])
        }
    }

    @Test(arguments: [true, false]) func `tail counts matches, also in compressed files`(isJSON: Bool) async throws {
        try await Self.withLog(isJSON: isJSON, bytesMax: 1200 << 10) { (log, base) async throws in
            let filler = Array(repeating: [UInt8](repeating: 120, count: 1000)[...], count: 300)
            var times: [Timestamp] = []
            for number in 0..<6 {
                LogFileTests.append(log, "hit \(number)")
                times.append(Timestamp(nanoseconds: try #require(log.lastRecordTime())))
                log.append(.stdout, filler, false)
            }
            while !FileManager.default.fileExists(atPath: base + "/searched.1.gz") {
                try await Task.sleep(for: .milliseconds(10))
            }
            for tail in [0, 1, 3, 6, 9] {
                #expect(
                    try Self.search(log, "hit") { $0.tail = tail }.lines == (0..<6).suffix(tail).map { "hit \($0)" })
            }
            #expect(try Self.search(log, "hit") { ($0.tail, $0.until) = (1, times[2]) }.lines == ["hit 2"])
            #expect(
                try Self.search(log, "hit") { ($0.since, $0.until) = (times[3], times[4]) }.lines == ["hit 3", "hit 4"])
            let nothing = try Self.search(log, "absent")
            #expect(nothing.lines.isEmpty && nothing.steps > 10)
        }
    }

    @Test func `the archive keeps the newest files across a restart, and a reader's position`() async throws {
        try await LogFileTests.withLog(bytesMax: 1000, filesMax: 4) { (log, base) async throws in
            let lines = ["a", "b", "c"].map { String(repeating: $0, count: 900) }
            for line in lines.prefix(2) { LogFileTests.append(log, line) }
            let position = log.piece(LogOptions(), from: .beginning, bytesMax: 9000).position
            LogFileTests.append(log, lines[2])
            var (limits, stored) = (LogArchiveLimits(), StoredLog())
            (limits.bytes, stored.container, stored.task, stored.stack) = (2000, "c", "t", "shop")
            let open = { LogArchive(dataDirectory: base, limits: limits, logger: Logger(label: "test")) }
            open().add(log, as: stored)
            for file in log.filesOnDisk() { try FileManager.default.removeItem(atPath: file.path) }
            let archive = open()
            archive.load()
            #expect(archive.logs.map(\.stack) == ["shop"])
            for (start, count) in [(LogPosition.beginning, 2), (position, 1)] {
                let piece = try await archive.read("c", ofTask: "t", LogOptions(), from: start, bytesMax: 9000)
                #expect(LogPieceTests.texts(piece) == Array(lines.suffix(count)))
                #expect(piece.isOver && !piece.hasGap)
            }
            await #expect(throws: SwarmError.self) {
                try await archive.read("c", ofTask: "other", LogOptions(), from: .beginning, bytesMax: 1)
            }
            archive.expireAll()
            archive.prune()
            #expect(try Directory.names(in: base + "/task-logs").isEmpty)
        }
    }
}
