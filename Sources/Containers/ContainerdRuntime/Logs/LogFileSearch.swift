import Glibc
import LogDrivers
import Ports
import SwarmCore

/// One step of a search through a log's files. It ends after a short time, so that the node keeps answering.
struct LogFileSearch {
    static let stepTime = Duration.milliseconds(100)
    private static let blockBytes = 128 << 10
    /// A search for the last matches moves backwards by this much.
    private static let windowBytes = 1 << 20
    /// How long the rest of a long line is expected to follow its first fragment.
    private static let fragmentDelay = Duration.milliseconds(200)

    private let search: LogSearch
    private let options: LogOptions
    private let deadline: ContinuousClock.Instant
    /// Oldest first, and none is empty.
    private let parts: [LogPart]
    private var buffer: [UInt8] = []

    init(_ search: LogSearch, _ options: LogOptions, in parts: [LogPart], time: Duration) {
        (self.search, self.options, self.parts, deadline) = (search, options, parts, .now + time)
    }

    /// The matches from `position` on, which is in the first part.
    mutating func matches(from position: LogPosition, bytesMax: Int, isComplete: Bool) -> LogPiece {
        var matcher = LogMatcher(search, options, from: position, bytesMax: bytesMax)
        var isAtEnd = true
        for (index, var part) in parts.enumerated() where isAtEnd {
            var offset = index == 0 ? position.offset : 0
            while offset < part.size, isAtEnd {
                offset = readBlock(of: &part, offset..<part.size, into: &matcher)
                isAtEnd = matcher.wantsMore && (matcher.position == position || .now < deadline)
            }
        }
        if isAtEnd, let since = matcher.unfinishedSince,
            isComplete || !(.zero..<Self.fragmentDelay).contains(LogForwarders.now - since)
        {
            matcher.finishLines()
        }
        // The next step finds those again that lie between the fragments of an unfinished line.
        let lines = matcher.matches.filter { $0.start != matcher.position }.map(\.line)
        return LogPiece(
            lines: lines, position: matcher.position, isOver: matcher.isPastUntil || isAtEnd && isComplete,
            hasMore: !isAtEnd && !matcher.isPastUntil)
    }

    /// Moves back over `count` matches from `position`, or from the log's end if that is the beginning.
    mutating func rewind(over count: Int, from position: LogPosition) -> LogPiece {
        let last = position == .beginning ? parts.indices.last : parts.firstIndex { $0.birth == position.file }
        var left = count
        for var part in parts[..<(last.map { $0 + 1 } ?? 0)].reversed() {
            var end = part.birth == position.file ? min(position.offset, part.size) : part.size
            if left == 0 { return LogPiece(position: LogPosition(file: part.birth, offset: end), hasMore: true) }
            while end > 0 {
                let start = LogPosition(file: part.birth, offset: lineStart(in: &part, before: end - Self.windowBytes))
                var matcher = LogMatcher(search, options, from: start, bytesMax: .max)
                var offset = start.offset
                while offset < end, matcher.wantsMore { offset = readBlock(of: &part, offset..<end, into: &matcher) }
                matcher.finishLines()
                let found = matcher.matches
                if found.count >= left { return LogPiece(position: found[found.count - left].start, hasMore: true) }
                (left, end) = (left - found.count, start.offset)
                if .now >= deadline, start != .beginning {
                    var piece = LogPiece(position: start, hasMore: true)
                    piece.tailLeft = left
                    return piece
                }
            }
        }
        return LogPiece(position: .beginning, hasMore: true)
    }

    /// The start of the line that `offset` is in, or of one of its fragments if it is too long.
    private func lineStart(in part: inout LogPart, before offset: Int) -> Int {
        var (start, parser) = (Int?.none, LogRecordParser())
        _ = part.visitBackwards(from: offset) { record, recordStart in
            guard start == nil || parser.parse(record)?.isContinued == true else { return false }
            start = recordStart
            return offset - recordStart < LogMatcher.lineBytesMax
        }
        return start ?? max(offset, 0)
    }

    /// Gives the matcher the first records of `range`, and returns the offset after them.
    private mutating func readBlock(of part: inout LogPart, _ range: Range<Int>, into matcher: inout LogMatcher) -> Int
    {
        let start = LogPosition(file: part.birth, offset: range.lowerBound)
        for limit in [Self.blockBytes, LogMatcher.lineBytesMax] {
            let count = fill(from: &part, at: start.offset, count: min(limit, range.count))
            guard let newline = buffer[..<count].lastIndex(of: UInt8(ascii: "\n")) else { continue }
            matcher.read(buffer[...newline], at: start)
            return start.offset + newline + 1
        }
        // No record is that long, so the file is damaged here.
        let next = start.offset + min(LogMatcher.lineBytesMax, range.count)
        matcher.advance(to: LogPosition(file: part.birth, offset: next))
        return next
    }

    /// Returns the number of bytes read. Reusing the buffer saves an allocation and its page faults for each block.
    private mutating func fill(from part: inout LogPart, at offset: Int, count: Int) -> Int {
        guard part.compressed == nil else {
            buffer = part.read(at: offset, count: count)
            return buffer.count
        }
        if buffer.count < count { buffer = [UInt8](repeating: 0, count: count) }
        return max(unsafe pread(part.descriptor, &buffer, count, off_t(offset)), 0)
    }
}
