package import Ports

/// Joins the fragments of long lines, for a reader that mixes the lines of several sources.
package struct LongLineJoiner<Source: Hashable & Sendable>: Sendable {
    private struct Key: Hashable {
        var source: Source
        var stream: LogLine.Stream
    }

    private let bytesMax: Int
    private var unfinished: [Key: LogLine] = [:]
    package private(set) var heldBytes = 0

    /// Once `bytesMax` bytes are held for all sources together, a line is returned in parts.
    package init(bytesMax: Int = 16 << 20) { self.bytesMax = bytesMax }

    var isEmpty: Bool { unfinished.isEmpty }

    /// Returns the line that `record` completes, if any. It has the time of its first fragment.
    package mutating func add(_ record: LogLine, from source: Source) -> LogLine? {
        if unfinished.isEmpty && !record.isPartial { return record }
        let key = Key(source: source, stream: record.stream)
        var line = unfinished.removeValue(forKey: key) ?? LogLine(time: record.time, stream: record.stream, text: [])
        heldBytes -= line.text.count
        line.text += record.text
        guard record.isContinued, heldBytes + line.text.count < bytesMax else { return line }
        heldBytes += line.text.count
        unfinished[key] = line
        return nil
    }

    /// Removes and returns the lines whose end has not arrived, oldest first.
    package mutating func takeUnfinishedLines() -> [(source: Source, line: LogLine)] {
        defer { (unfinished, heldBytes) = ([:], 0) }
        return unfinished.map { (source: $0.key.source, line: $0.value) }.sorted { $0.line.time < $1.line.time }
    }
}
