import Glibc
import LogDrivers
import Ports
import SwarmCore

/// One file of a log, open for reading. The reader closes its descriptor.
struct LogPart: Sendable {
    /// Grows by one with each rotation.
    let generation: Int
    let descriptor: Int32
    /// The size before compression, at the time when the file was opened.
    private(set) var size: Int
    /// The time of the first record.
    let birth: Int64
    var compressed: CompressedLog?

    static let chunkBytes = 64 * 1024

    /// Returns fewer than `count` bytes only at the end of the file or of its intact part.
    mutating func read(at offset: Int, count: Int) -> [UInt8] {
        guard compressed != nil else { return FileBytes.read(descriptor, at: offset, count: count) }
        var bytes: [UInt8] = []
        while bytes.count < count,
            let more = compressed?.read(descriptor, at: offset + bytes.count, count: count - bytes.count), !more.isEmpty
        {
            bytes += more
        }
        return bytes
    }

    /// The parts as they were when the log ended at `end`, without those that are gone.
    static func cut(_ parts: [LogPart], at end: LogPosition) -> [LogPart] {
        guard let last = parts.firstIndex(where: { $0.birth == end.file }) else {
            return parts.filter { $0.birth < end.file }
        }
        var kept = Array(parts[...last])
        kept[last].size = min(kept[last].size, end.offset)
        return kept
    }

    /// Finds the start of the last `count` lines that `options` select. The fragments of a long line count once.
    static func start(ofLast count: Int, in parts: [LogPart], _ options: LogOptions, until: Timestamp? = nil) -> (
        index: Int, offset: Int
    ) {
        var start = (index: max(parts.count - 1, 0), offset: parts.last?.size ?? 0)
        guard count > 0 else { return start }
        var (found, parser) = (0, LogRecordParser())
        for (index, var part) in parts.enumerated().reversed() {
            let end = until.map { part.offset(shortlyAfter: $0) }
            let reachedStart = part.visitBackwards(from: end) { record, offset in
                guard let line = parser.parse(record), options.includes(line.stream) else { return true }
                if let until, line.time > until { return true }
                if !line.isContinued || found == 0 { found += 1 }
                if found <= count { start = (index, offset) }
                return found <= count
            }
            if !reachedStart { break }
        }
        return start
    }

    /// Bisects for the start of a record from which all are later than `time`, or else the part's end.
    private mutating func offset(shortlyAfter time: Timestamp) -> Int {
        var (lower, upper, parser) = (0, size, LogRecordParser())
        while upper - lower > Self.chunkBytes {
            let middle = (lower + upper) / 2
            _ = visitBackwards(from: middle) { record, offset in
                // The first record is cut off.
                guard offset + record.count + 1 < middle, let line = parser.parse(record) else { return true }
                if line.time > time { upper = offset }
                return false
            }
            if upper > middle { lower = middle }
        }
        return upper
    }

    /// Calls `visit` with each record and its offset until it returns false, and returns its last result.
    mutating func visitBackwards(from offset: Int? = nil, _ visit: (ArraySlice<UInt8>, Int) -> Bool) -> Bool {
        var end = offset ?? size
        // The start of a block belongs to a record that begins in the block before.
        var rest: [UInt8] = []
        while end > 0 {
            let begin = max(0, end - Self.chunkBytes)
            var block = read(at: begin, count: end - begin)
            guard block.count == end - begin else { return true }
            block += rest
            var upper = block.count
            while upper > 0 {
                let newline = block[..<(upper - 1)].lastIndex(of: UInt8(ascii: "\n"))
                guard newline != nil || begin == 0 else { break }
                let lower = newline.map { $0 + 1 } ?? 0
                guard visit(block[lower..<(upper - 1)], begin + lower) else { return false }
                upper = lower
            }
            (rest, end) = (Array(block[..<upper]), begin)
        }
        return true
    }
}

extension LogOptions {
    func includes(_ stream: LogLine.Stream) -> Bool { (stream == .stdout && stdout) || (stream == .stderr && stderr) }
}

/// Reads and writes byte arrays on regular files.
enum FileBytes {
    /// Returns fewer than `count` bytes at the end of the file, and none after an error.
    static func read(_ descriptor: Int32, at offset: Int, count: Int) -> [UInt8] {
        unsafe [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
            filled = max(unsafe pread(descriptor, buffer.baseAddress, count, off_t(offset)), 0)
        }
    }

    /// Returns whether every byte was written.
    static func write(_ bytes: ArraySlice<UInt8>, to descriptor: Int32) -> Bool {
        unsafe bytes.withUnsafeBytes { unsafe Glibc.write(descriptor, $0.baseAddress, $0.count) } == bytes.count
    }

    static func size(_ descriptor: Int32) -> Int { max(Int(lseek(descriptor, 0, SEEK_END)), 0) }
}
