package import Ports
package import SwarmCore

/// Finds the lines that contain a text, in consecutive blocks of a log's records.
///
/// It searches the stored bytes, and decodes only the records with a hit. Blocks with fragments of long lines are
/// decoded whole, because the text may span two fragments.
package struct LogMatcher: Sendable {
    /// A line whose records span more than this is searched in parts.
    package static let lineBytesMax = 1 << 20
    private static let newline = UInt8(ascii: "\n")
    /// Every fragment covers a whole window of this size.
    private static let windowBytes = LineSplitter.fragmentBytesMax / 2 - 2

    /// Each line, with a position from which a search finds it again.
    package private(set) var matches: [(line: LogLine, start: LogPosition)] = []
    /// Where another matcher can continue. It is never inside a long line.
    package private(set) var position: LogPosition
    package private(set) var isPastUntil = false
    /// When the long line began whose end is still missing.
    package private(set) var unfinishedSince: Timestamp?

    private let options: LogOptions
    private let plain: BytePattern
    private let escaped: BytePattern
    private var bytesLeft: Int
    private var parser = LogRecordParser()
    private var joiner = LongLineJoiner<Int>()
    private var unfinishedBytes = 0
    /// The end of the last record that was read.
    private var end: LogPosition

    package init(_ search: LogSearch, _ options: LogOptions, from position: LogPosition, bytesMax: Int) {
        (self.options, self.position, end, bytesLeft) = (options, position, position, max(bytesMax, 1))
        plain = BytePattern(Array(search.text.utf8), ignoresCase: search.ignoresCase)
        // U+FFFD is stored in two spellings, so only the text before it is certain.
        let certain = String(search.text.unicodeScalars.prefix { $0 != "\u{FFFD}" })
        let quoted = Array(JSONString.quoted(certain, style: .logFile).utf8)
        escaped = BytePattern(Array(quoted.dropFirst().dropLast()), ignoresCase: search.ignoresCase)
    }

    package var wantsMore: Bool { !isPastUntil && (bytesLeft > 0 || unfinishedSince != nil) }

    /// `block` holds whole records of one file, and ends with a newline.
    package mutating func read(_ block: ArraySlice<UInt8>, at start: LogPosition) {
        func place(_ index: Int) -> LogPosition {
            LogPosition(file: start.file, offset: start.offset + index - block.startIndex)
        }
        let decodesAll = unfinishedSince != nil || Self.mayHaveFragments(block)
        let isJSON = block.first == UInt8(ascii: "{")
        let lastRecord = block[Self.recordStart(in: block.dropLast())...].dropLast()
        let lastTime = parser.parse(lastRecord)?.time
        // A damaged record says nothing about the file's format.
        let isFormatKnown = lastTime != nil && isJSON == (lastRecord.first == UInt8(ascii: "{"))
        var rest = block
        if !decodesAll, let lastTime, let since = options.since, lastTime < since { rest = [] }
        while !rest.isEmpty {
            if !decodesAll && isFormatKnown {
                guard let hit = (isJSON ? escaped : plain).firstIndex(in: rest) else { break }
                rest = rest[Self.recordStart(in: rest[..<hit])...]
            }
            guard let newline = rest.firstIndex(of: Self.newline) else { break }
            advance(to: place(rest.startIndex))
            add(rest[..<newline])
            rest = rest[(newline + 1)...]
            advance(to: place(newline + 1))
            if unfinishedBytes > Self.lineBytesMax || isPastUntil { finishLines() }
            guard wantsMore else { return }
        }
        advance(to: place(block.endIndex))
        if unfinishedSince == nil, let lastTime, let until = options.until { isPastUntil = lastTime > until }
    }

    /// Moves on without reading, such as over damaged bytes.
    package mutating func advance(to place: LogPosition) {
        end = place
        if unfinishedSince == nil { position = place }
    }

    /// Searches the long lines whose end is missing as they are.
    package mutating func finishLines() {
        for (_, line) in joiner.takeUnfinishedLines() { check(line) }
        (unfinishedSince, unfinishedBytes, position) = (nil, 0, end)
    }

    private mutating func add(_ bytes: ArraySlice<UInt8>) {
        unfinishedBytes += bytes.count + 1
        if let record = parser.parse(bytes) {
            if let until = options.until, record.time > until {
                isPastUntil = true
            } else if record.stream == .stderr ? options.stderr : options.stdout {
                if let line = joiner.add(record, from: 0) { check(line) }
                unfinishedSince = joiner.isEmpty ? nil : unfinishedSince ?? record.time
            }
        }
        if unfinishedSince == nil { unfinishedBytes = 0 }
    }

    private mutating func check(_ line: LogLine) {
        guard line.time >= options.since ?? line.time, plain.firstIndex(in: line.text[...]) != nil else { return }
        matches.append((line, position))
        bytesLeft -= line.text.count + LogLine.overheadBytes
    }

    /// The start of the record in which `bytes` end.
    private static func recordStart(in bytes: ArraySlice<UInt8>) -> Int {
        bytes.lastIndex(of: newline).map { $0 + 1 } ?? bytes.startIndex
    }

    private static func mayHaveFragments(_ block: ArraySlice<UInt8>) -> Bool {
        stride(from: block.startIndex, to: block.endIndex, by: windowBytes).contains {
            !block[$0...].prefix(windowBytes).contains(newline)
        }
    }
}
