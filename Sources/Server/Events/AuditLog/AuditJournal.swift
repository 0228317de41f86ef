package import SwarmCore

/// The directory that holds a node's audit log.
package protocol AuditFiles {
    func names() -> [String]
    /// The file's bytes from `offset` on; none if it cannot be read.
    func read(_ name: String, from offset: Int) -> [UInt8]
    /// Writes at `offset`, which is the file's end. After a failure the file ends there again.
    func append(_ bytes: [UInt8], to name: String, at offset: Int) throws(SwarmError)
    func remove(_ name: String)
}

/// A node's records, in append-only files of a bounded total size. It holds each record once, however often it arrives.
package struct AuditJournal {
    package struct Limits: Sendable {
        /// A file takes no more records once it has this size.
        package var fileBytes = 1 << 20
        package var files: [AuditCategory: Int] = [.changes: 64, .local: 32, .refusals: 32]

        package init() {}
    }

    /// A stretch of one file, and the times of the file's oldest and newest records.
    package struct Part: Sendable, Equatable {
        package var name: String
        var range: Range<Int>
        var oldest: Timestamp
        var newest: Timestamp
    }

    /// How far a reader has come in each file.
    package struct Cursor: Sendable {
        fileprivate var offsets: [String: Int] = [:]

        package init() {}
    }

    private struct Segment {
        var category: AuditCategory
        var number: Int
        var writtenBytes = 0
        /// Lines that are not in the file yet. They are read and passed on like the others.
        var unwritten: [UInt8] = []
        var coverage = AuditCoverage()
        var oldest = Timestamp(nanoseconds: .max)
        var newest = Timestamp.zero
        /// Decides which file goes first. A date in the future does not protect a file.
        var age = Timestamp.zero
        /// Two recent offsets, and the records before each. For a peer that has those, only the rest is read.
        var marks: [(offset: Int, coverage: AuditCoverage)] = []

        var size: Int { writtenBytes + unwritten.count }
        var name: String {
            let digits = String(number)
            return "\(category.rawValue)-\(String(repeating: "0", count: max(0, 8 - digits.count)))\(digits).jsonl"
        }

        mutating func markEnd() {
            guard size >= (marks.last?.offset ?? 0) + 2048 else { return }
            marks = Array(marks.suffix(1)) + [(size, coverage)]
        }

        mutating func note(_ position: AuditPosition, at time: Timestamp, now: Timestamp) {
            coverage.insert(position)
            (oldest, newest, age) = (min(oldest, time), max(newest, time), max(age, min(time, now)))
        }
    }

    /// All records that this node has or had.
    package private(set) var coverage = AuditCoverage()
    /// The records whose files were removed. It is saved, so that peers do not send them again.
    package private(set) var removed = AuditCoverage()
    /// Why lines wait in memory.
    package private(set) var writeError: SwarmError?

    private let files: any AuditFiles
    private let limits: Limits
    private var segments: [Segment] = []
    /// The index of the segment that each category appends to.
    private var open: [AuditCategory: Int] = [:]
    private var nextSequence: [String: UInt64] = [:]

    package init(_ files: any AuditFiles, limits: Limits = Limits()) { (self.files, self.limits) = (files, limits) }

    /// Starts again from the files that are there. This must come before anything else.
    package mutating func load(removed: AuditCoverage, now: Timestamp) {
        self = AuditJournal(files, limits: limits)
        (self.removed, coverage) = (removed, removed)
        for name in files.names().sorted() {
            let words = name.split { $0 == "-" || $0 == "." }
            guard words.count == 3, let category = AuditCategory(rawValue: String(words[0])),
                let number = UInt32(words[1])
            else { continue }
            var segment = Segment(category: category, number: Int(number))
            guard segment.name == name else { continue }
            let bytes = files.read(name, from: 0)
            segment.writtenBytes = bytes.count
            for line in AuditLine.lines(in: bytes) { segment.note(line.position, at: line.time, now: now) }
            coverage.formUnion(segment.coverage)
            // A line that a crash has torn must not run into the next one.
            open[category] = bytes.last == UInt8(ascii: "\n") ? segments.count : nil
            segments.append(segment)
        }
    }

    // MARK: Writing

    /// Adds a record of this node's own, and gives it the next position. Returns false if it is lost.
    package mutating func add(own record: AuditRecord, of nodeID: String?, now: Timestamp) -> Bool {
        let stream = AuditCategory(of: record.result).stream(of: nodeID)
        // A power failure may have taken records that others have. Starting from the clock avoids their numbers.
        let sequence =
            nextSequence[stream] ?? max((coverage.last(of: stream) ?? 0) + 1, UInt64(max(0, now.nanoseconds / 1000)))
        var record = record
        (record.position, record.nodeID) = (AuditPosition(stream: stream, sequence: sequence), nodeID ?? "")
        guard add(record, now: now) else { return false }
        nextSequence[stream] = sequence + 1
        return true
    }

    /// Adds a record that has its position. Returns false if the disk and the memory for it are full.
    package mutating func add(_ record: AuditRecord, now: Timestamp) -> Bool {
        let position = record.position
        if !coverage.contains(position.sequence, of: position.stream) {
            let category = position.isInRaftLog ? .changes : AuditCategory(of: record.result)
            guard let index = segmentWithRoom(for: category) else { return false }
            segments[index].markEnd()
            AuditLine.append(record, to: &segments[index].unwritten)
            segments[index].note(position, at: record.time, now: now)
        }
        coverage.insert(position)
        return true
    }

    /// Writes the lines that wait.
    package mutating func flush() {
        writeError = nil
        for index in open.values { write(index) }
    }

    /// The files that are being appended to.
    package var openFiles: [String] { open.values.map { segments[$0].name } }

    private mutating func write(_ index: Int) {
        guard !segments[index].unwritten.isEmpty else { return }
        do throws(SwarmError) {
            try files.append(segments[index].unwritten, to: segments[index].name, at: segments[index].writtenBytes)
            (segments[index].writtenBytes, segments[index].unwritten) = (segments[index].size, [])
        } catch { writeError = error }
    }

    private mutating func segmentWithRoom(for category: AuditCategory) -> Int? {
        if let index = open[category] {
            guard segments[index].size >= limits.fileBytes else { return index }
            // After a failure, the next flush tries again.
            if writeError == nil { write(index) }
            guard segments[index].unwritten.isEmpty else { return nil }
        }
        let number = (segments.lazy.filter { $0.category == category }.map(\.number).max() ?? 0) + 1
        open[category] = nil
        while segments.count(where: { $0.category == category }) >= max(1, limits.files[category] ?? 1) {
            removeOldest(of: category)
        }
        open[category] = segments.count
        segments.append(Segment(category: category, number: number))
        return segments.count - 1
    }

    /// Goes by the records' times, because old records that fill a gap land in new files.
    private mutating func removeOldest(of category: AuditCategory) {
        let candidates = segments.indices.filter { segments[$0].category == category }
        guard let index = candidates.min(by: { segments[$0].age < segments[$1].age }) else { return }
        let segment = segments.remove(at: index)
        open = open.mapValues { $0 > index ? $0 - 1 : $0 }
        files.remove(segment.name)
        removed.formUnion(segment.coverage)
        removed.forgetOldStreams()
        coverage.forgetOldStreams()
    }

    // MARK: Reading

    /// What was added since the cursor, which moves to the end.
    package func parts(after cursor: inout Cursor) -> [Part] {
        var (parts, offsets) = ([Part](), [String: Int]())
        for segment in segments {
            let name = segment.name
            let start = cursor.offsets[name] ?? 0
            offsets[name] = segment.size
            guard start < segment.size else { continue }
            parts.append(Part(name: name, range: start..<segment.size, oldest: segment.oldest, newest: segment.newest))
        }
        cursor.offsets = offsets
        return parts
    }

    /// Nothing, if the part's file was removed meanwhile.
    package func read(_ part: Part) -> [UInt8] {
        segments.last { $0.name == part.name }.map { read($0, part.range) } ?? []
    }

    private func read(_ segment: Segment, _ range: Range<Int>) -> [UInt8] {
        let written = max(0, segment.writtenBytes - range.lowerBound)
        let stored = written > 0 ? files.read(segment.name, from: range.lowerBound).prefix(written) : []
        let waiting = segment.unwritten.dropFirst(max(0, range.lowerBound - segment.writtenBytes))
        return Array((stored + waiting).prefix(range.count))
    }

    /// The lines of the wanted streams that a node with this coverage lacks, up to about `limit` bytes.
    package func lines(
        missingFrom other: AuditCoverage, of isWanted: (_ stream: String) -> Bool, limit: Int
    ) -> [UInt8] {
        func isSent(_ stream: String) -> Bool { AuditPosition.isShared(stream) && isWanted(stream) }
        var page: [UInt8] = []
        for segment in segments where !other.covers(segment.coverage.keeping(isSent)) {
            let start: Int = segment.marks.last { other.covers($0.coverage.keeping(isSent)) }?.offset ?? 0
            for line in AuditLine.lines(in: read(segment, start..<segment.size))
            where !other.covers(line.position) && isSent(line.position.stream) {
                page += line.bytes
                if page.count >= limit { return page }
            }
        }
        return page
    }
}
