import Glibc
import LogDrivers
import Ports
import SwarmCore

/// Reads a container's log as fast as somebody takes the lines, and not faster.
actor LogReader {
    private let file: LogFile
    private let options: LogOptions
    /// What is still to be read, oldest first; the first is being read.
    private var parts: [LogPart] = []
    /// Where the next read begins in the first part.
    private var offset = 0
    private var isOpen = false
    private var isOver = false
    /// Bytes read but not yet cut into lines.
    private var pending: [UInt8] = []
    private var position = 0
    /// The line after the one that was returned last, if it was at hand.
    private var ahead: LogLine?
    private var alarm: Task<Void, Never>?
    private var parser = LogRecordParser()
    /// The run of the container that was current when reading began.
    private var run = 0
    /// Where a reader that does not follow stops, however much is written while it reads.
    private var last: (generation: Int, size: Int)?

    init(file: LogFile, options: LogOptions) { (self.file, self.options) = (file, options) }

    deinit {
        alarm?.cancel()
        for part in parts { close(part.descriptor) }
    }

    func next() async throws -> LogLine? {
        if !isOpen { begin() }
        while true {
            try Task.checkCancellation()
            if var line = ahead ?? buffered() {
                ahead = buffered()
                line.isFollowedAtOnce = ahead != nil
                return line
            }
            if isOver { return end() }
            let progress = file.progress()
            if last == nil, !options.follow, !progress.isDraining { last = (progress.generation, progress.size) }
            if fill() { continue }
            if try await !proceed(progress) { isOver = true }
        }
    }

    /// The next wanted line among the bytes that are here already.
    private func buffered() -> LogLine? {
        while !isOver, let line = cut() {
            if let until = options.until, line.time > until {
                isOver = true
                return nil
            }
            if matches(line) { return line }
        }
        return nil
    }

    private func end() -> LogLine? {
        alarm?.cancel()
        for part in parts { close(part.descriptor) }
        parts = []
        return nil
    }

    private func begin() {
        isOpen = true
        let progress = file.progress()
        run = progress.run
        parts = file.parts()
        if !options.follow, !progress.isDraining { last = parts.last.map { ($0.generation, $0.size) } }
        if let tail = options.tail { skip(toLast: tail) }
        guard options.follow, let until = options.until else { return }
        let file = self.file
        alarm = Task {
            let now = Timestamp(nanoseconds: ImageService.wallClock())
            try? await Task.sleep(for: max(until - now, .zero))
            file.nudge()
        }
    }

    /// What to do at the end of a part that held nothing more after `progress` was taken.
    /// - Returns: whether there may be more.
    private func proceed(_ progress: LogFile.Progress) async throws -> Bool {
        if let last, parts.first?.generation ?? .max >= last.generation { return false }
        if parts.count > 1 || (parts.first.map { $0.generation < progress.generation } ?? false) {
            advance()
            return true
        }
        if progress.isComplete || progress.run != run { return false }
        guard options.follow || progress.isDraining else { return false }
        if let until = options.until, Timestamp(nanoseconds: ImageService.wallClock()) > until { return false }
        await file.wait(after: progress.version)
        try Task.checkCancellation()
        return true
    }

    /// Goes on to the next file; whoever is too slow for the rotation misses what was thrown away meanwhile.
    private func advance() {
        let old = parts.removeFirst()
        close(old.descriptor)
        offset = 0
        pending = []
        position = 0
        if parts.isEmpty { parts = file.parts(from: old.generation + 1) }
    }

    private func fill() -> Bool {
        guard !parts.isEmpty else { return false }
        if position > 0 {
            pending.removeSubrange(..<position)
            position = 0
        }
        var count = LogPart.chunkBytes
        if let last, parts[0].generation >= last.generation {
            count = parts[0].generation == last.generation ? min(count, last.size - offset) : 0
        }
        guard count > 0 else { return false }
        let bytes = parts[0].read(at: offset, count: count)
        guard !bytes.isEmpty else { return false }
        pending += bytes
        offset += bytes.count
        return true
    }

    /// The next complete record.
    private func cut() -> LogLine? {
        while let end = pending[position...].firstIndex(of: UInt8(ascii: "\n")) {
            let record = pending[position..<end]
            position = end + 1
            if let line = parser.parse(record) { return line }
        }
        return nil
    }

    private func matches(_ line: LogLine) -> Bool {
        guard options.includes(line.stream) else { return false }
        return options.since.map { line.time >= $0 } ?? true
    }

    // MARK: Tail

    /// Finds where the last `count` lines begin, from the end backwards, and forgets what is before.
    private func skip(toLast count: Int) {
        let start = LogPart.start(ofLast: count, in: parts, options)
        for old in parts[..<start.index] { close(old.descriptor) }
        parts.removeSubrange(..<start.index)
        offset = start.offset
    }
}
