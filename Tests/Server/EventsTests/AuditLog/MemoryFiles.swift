import Events
import FoundationEssentials
import SwarmCore

/// An audit directory in memory.
final class MemoryFiles: AuditFiles {
    var contents: [String: [UInt8]] = [:]
    var isFull = false
    var lastReadBytes = 0

    func names() -> [String] { Array(contents.keys) }
    func read(_ name: String, from offset: Int) -> [UInt8] {
        let bytes = Array((contents[name] ?? []).dropFirst(offset))
        lastReadBytes = bytes.count
        return bytes
    }
    func remove(_ name: String) { contents[name] = nil }

    func append(_ bytes: [UInt8], to name: String, at offset: Int) throws(SwarmError) {
        guard !isFull else { throw SwarmError(.resourceExhausted, "the disk is full") }
        contents[name] = (contents[name] ?? []).prefix(offset) + bytes
    }
}

func time(_ seconds: Int) -> Timestamp { Timestamp(nanoseconds: 1_800_000_000_123_456_789) + .seconds(seconds) }

@Sendable func decode(_ line: ArraySlice<UInt8>) -> AuditRecord? {
    try? JSONDecoder().decode(AuditRecord.self, from: Data(line))
}

func records(in lines: [UInt8]) -> [AuditRecord] { lines.split(separator: UInt8(ascii: "\n")).compactMap(decode) }

extension AuditRecord {
    /// The change at a Raft index, made that many seconds after the start.
    static func change(_ index: Int) -> AuditRecord {
        var record = AuditRecord("config.create", .ok, at: EventsTests.time(index))
        record.position = AuditPosition(stream: "raft.0", sequence: UInt64(index))
        record.object = AuditObject("config", name: "c\(index)")
        return record
    }

    var line: [UInt8] {
        var bytes: [UInt8] = []
        AuditLine.append(self, to: &bytes)
        return bytes
    }
}

extension AuditJournal {
    /// A journal whose files hold about seven records, with four files for each category.
    static func small(_ files: MemoryFiles, removed: AuditCoverage = AuditCoverage()) -> AuditJournal {
        var limits = Limits()
        (limits.fileBytes, limits.files) = (800, [.changes: 4, .local: 4, .refusals: 4])
        var journal = AuditJournal(files, limits: limits)
        journal.load(removed: removed, now: time(10_000))
        return journal
    }

    /// Adds and writes the records, and returns how many it kept.
    @discardableResult
    mutating func write(_ records: some Sequence<AuditRecord>) -> Int {
        defer { flush() }
        return records.count { add($0, now: time(10_000)) }
    }

    func records(_ query: AuditQuery = AuditQuery(), after cursor: inout Cursor) -> [AuditRecord] {
        var (reader, lines) = (AuditReader(parts(after: &cursor), query, decode: decode), [UInt8]())
        while let part = reader.nextPart { lines += reader.receive(read(part)) }
        return EventsTests.records(in: lines)
    }

    func names(_ query: AuditQuery = AuditQuery()) -> [String] {
        var cursor = Cursor()
        return records(query, after: &cursor).map(\.object.name)
    }
}
