import Glibc
import LogDrivers
import Ports
import SwarmCore

/// Reading a log piece by piece, with nothing kept between two pieces: for readers on other nodes.
extension LogFile {
    /// Looked at for one piece, however few of its lines are wanted.
    static let scannedBytesMax = 4 << 20

    /// What follows the position: at least one line if there is one, and at most `bytesMax` bytes beyond the first.
    ///
    /// `options.tail` counts at the beginning alone; `options.follow` does not count.
    /// A search takes about `searchTime` at most, and its tail counts back from the position.
    func piece(
        _ options: LogOptions, from position: LogPosition, bytesMax: Int, searchTime: Duration = LogFileSearch.stepTime
    ) -> LogPiece {
        // Taken first: a log that was complete then has nothing that the parts do not show.
        let isComplete = progress().isComplete
        let all = parts(from: options.search != nil && options.tail != nil ? .beginning : position)
        defer { for part in all { close(part.descriptor) } }
        let written = all.filter { $0.size > 0 }
        guard let end = options.end else {
            var piece = self.piece(of: written, options, from: position, bytesMax, searchTime, isComplete: isComplete)
            if piece.hasMore { piece.end = written.last.map { LogPosition(file: $0.birth, offset: $0.size) } }
            return piece
        }
        let parts = LogPart.cut(written, at: end)
        guard !parts.isEmpty else {
            return LogPiece(position: end, isOver: true, hasGap: position != end && end.file != progress().truncated)
        }
        return piece(of: parts, options, from: position, bytesMax, searchTime, isComplete: true)
    }

    private func piece(
        of parts: [LogPart], _ options: LogOptions, from position: LogPosition, _ bytesMax: Int,
        _ searchTime: Duration, isComplete: Bool
    ) -> LogPiece {
        let progress = self.progress()
        if let text = options.search, let tail = options.tail {
            var search = LogFileSearch(text, options, in: parts, time: searchTime)
            return search.rewind(over: tail, from: position)
        }
        var scan = Scan(options: options, bytesMax: bytesMax, piece: LogPiece(position: position))
        var index = 0
        if position == .beginning {
            let start =
                options.tail.map { LogPart.start(ofLast: $0, in: parts, options, until: options.until) }
                ?? (index: 0, offset: 0)
            index = start.index
            if !parts.isEmpty { scan.piece.position = LogPosition(file: parts[index].birth, offset: start.offset) }
        } else if parts.first?.birth != position.file {
            // Its file is gone. A truncated file has older ones before it, which were read already.
            if position.file == progress.truncated { index = parts.prefix { $0.birth < position.file }.count }
            if index < parts.count {
                // At the end of a discarded file nothing was missed.
                scan.piece.hasGap = position.file != progress.truncated && position != progress.discarded
                scan.piece.position = LogPosition(file: parts[index].birth, offset: 0)
            }
        }
        if let text = options.search {
            var search = LogFileSearch(text, options, in: Array(parts[index...]), time: searchTime)
            var piece = search.matches(from: scan.piece.position, bytesMax: bytesMax, isComplete: isComplete)
            piece.hasGap = scan.piece.hasGap
            return piece
        }
        while index < parts.count {
            guard scan.read(parts[index]) else { return scan.piece }
            index += 1
            if index < parts.count { scan.piece.position = LogPosition(file: parts[index].birth, offset: 0) }
        }
        scan.piece.isOver = isComplete
        return scan.piece
    }

    /// One walk over a log.
    private struct Scan {
        let options: LogOptions
        let bytesMax: Int
        var piece: LogPiece
        var bytes = 0
        var scanned = 0
        var parser = LogRecordParser()

        /// From the piece's position to the end of the part.
        /// - Returns: whether the walk goes on after it.
        mutating func read(_ part: LogPart) -> Bool {
            var part = part
            var pending: [UInt8] = []
            while piece.position.offset + pending.count < part.size {
                let place = piece.position.offset + pending.count
                let bytes = part.read(at: place, count: min(LogPart.chunkBytes, part.size - place))
                guard !bytes.isEmpty else { return true }
                pending += bytes
                scanned += bytes.count
                guard take(&pending) else { return false }
                if scanned >= LogFile.scannedBytesMax {
                    piece.hasMore = true
                    return false
                }
            }
            return true
        }

        /// Cuts whole records off the bytes at the piece's position.
        /// - Returns: false when the piece is full, or the rest is too new.
        private mutating func take(_ pending: inout [UInt8]) -> Bool {
            var start = 0
            defer { pending.removeSubrange(..<start) }
            while let end = pending[start...].firstIndex(of: UInt8(ascii: "\n")) {
                if let line = parser.parse(pending[start..<end]) {
                    if let until = options.until, line.time > until {
                        piece.isOver = true
                        return false
                    }
                    if options.includes(line.stream), options.since.map({ line.time >= $0 }) ?? true {
                        let size = line.text.count + LogLine.overheadBytes
                        guard piece.lines.isEmpty || bytes + size <= bytesMax else {
                            piece.hasMore = true
                            return false
                        }
                        bytes += size
                        piece.lines.append(line)
                    }
                }
                piece.position.offset += end + 1 - start
                start = end + 1
            }
            return true
        }
    }
}
