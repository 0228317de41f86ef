import Events
import SwarmCore
import Testing

@Suite struct AuditJournalTests {
    private let files = MemoryFiles()

    private func names(_ indexes: some Sequence<Int>) -> [String] { indexes.map { "c\($0)" } }

    /// Fetches in small pages, as a manager does. Returns how many records were sent.
    @discardableResult
    private func fetch(into journal: inout AuditJournal, from other: AuditJournal) -> Int {
        var count = 0
        for _ in 0..<100 {
            count += journal.write(
                records(in: other.lines(missingFrom: journal.coverage, of: { _ in true }, limit: 300)))
        }
        return count
    }

    @Test func `a record that is applied again after a restart is kept once`() {
        var journal = AuditJournal.small(files)
        journal.write((1...10).map(AuditRecord.change))
        journal = .small(files)
        journal.write((5...12).map(AuditRecord.change))
        #expect(journal.names() == names(1...12))
    }

    @Test func `a torn line costs only its own record, which comes back`() throws {
        var journal = AuditJournal.small(files)
        journal.write((1...3).map(AuditRecord.change))
        files.contents[try #require(files.names().first)]?.removeLast(20)
        journal = .small(files)
        #expect(journal.names() == names(1...2))
        journal.write((1...4).map(AuditRecord.change))
        #expect(AuditJournal.small(files).names() == names(1...4))
    }

    @Test func `a flood of refusals is bounded and pushes out no change`() {
        var journal = AuditJournal.small(files)
        journal.write((1...10).map(AuditRecord.change))
        for second in 0..<1000 {
            _ = journal.add(
                own: AuditRecord("service.list", .refused, at: time(100 + second)), of: "n", now: time(5000))
        }
        journal.flush()
        #expect(journal.names().prefix(10) == names(1...10)[...])
        let refusals = files.contents.filter { $0.key.hasPrefix("refusals-") }
        #expect(refusals.count == 4 && refusals.values.allSatisfy { $0.count < 1000 })
    }

    @Test func `a returning manager gets exactly what it missed`() {
        var (returning, other) = (AuditJournal.small(files), AuditJournal.small(MemoryFiles()))
        other.write((1...20).map(AuditRecord.change))
        returning.write([1, 2, 3, 18, 19, 20].map(AuditRecord.change))
        #expect(fetch(into: &returning, from: other) == 14)
        #expect(returning.names() == names(1...20))
    }

    @Test(arguments: [1, 150, 180, 190, 200])
    func `a missing record is found anywhere, and the newest without reading its whole file`(missing: Int) {
        var (source, peer) = (AuditJournal(files), AuditJournal(MemoryFiles()))
        source.write((1...200).map(AuditRecord.change))
        peer.write((1...200).filter { $0 != missing }.map(AuditRecord.change))
        #expect(fetch(into: &peer, from: source) == 1)
        #expect(peer.coverage == source.coverage)
        #expect(missing < 200 || files.lastReadBytes < 3000)
    }

    @Test func `removed records are not fetched again, also after a restart`() {
        var (journal, other) = (AuditJournal.small(files), AuditJournal.small(MemoryFiles()))
        other.write((1...10).map(AuditRecord.change))
        journal.write((1...100).map(AuditRecord.change))
        #expect(!journal.names().contains("c10") && journal.names().last == "c100")
        journal = .small(files, removed: journal.removed)
        #expect(fetch(into: &journal, from: other) == 0)
    }

    @Test func `old records that arrive late do not push out newer ones`() {
        var journal = AuditJournal.small(files)
        journal.write((200...202).map(AuditRecord.change) + (1...100).map(AuditRecord.change))
        #expect(journal.names().suffix(4) == names([100, 200, 201, 202])[...])
    }

    @Test func `a full disk keeps one file's worth in memory, and the rest can be fetched later`() {
        var (journal, other) = (AuditJournal.small(files), AuditJournal.small(MemoryFiles()))
        other.write((1...20).map(AuditRecord.change))
        files.isFull = true
        let kept = journal.write((1...20).map(AuditRecord.change))
        #expect((5..<10).contains(kept) && journal.writeError != nil)
        #expect(journal.names() == names(1...kept))
        files.isFull = false
        journal.flush()
        fetch(into: &journal, from: other)
        #expect(journal.writeError == nil && AuditJournal.small(files).names() == names(1...20))
    }

    @Test func `a node that lost its files uses no number again, and gets its records back`() {
        var (journal, manager) = (AuditJournal.small(files), AuditJournal.small(MemoryFiles()))
        for second in [1, 2] {
            journal = .small(MemoryFiles())
            _ = journal.add(own: AuditRecord("volume.create", .ok, at: time(second)), of: "n", now: time(second))
            #expect(fetch(into: &manager, from: journal) == 1)
        }
        #expect(fetch(into: &journal, from: manager) == 1)
    }

    @Test func `records from outside a swarm stay on their node`() {
        var (journal, other) = (AuditJournal.small(files), AuditJournal.small(MemoryFiles()))
        _ = journal.add(own: AuditRecord("volume.create", .ok, at: time(1)), of: nil, now: time(1))
        #expect(journal.names().count == 1)
        #expect(fetch(into: &other, from: journal) == 0)
    }

    @Test func `a follower sees each record once`() {
        var (journal, cursor, seen) = (AuditJournal.small(files), AuditJournal.Cursor(), [String]())
        for batch in 0..<20 {
            journal.write((1...5).map { AuditRecord.change(batch * 5 + $0) })
            seen += journal.records(after: &cursor).map(\.object.name)
        }
        #expect(seen == names(1...100))
    }

    @Test func `reading merges by time, and honours the range and the tail`() throws {
        var journal = AuditJournal.small(files)
        journal.write([11...20, 1...10].joined().map(AuditRecord.change))
        var query = AuditQuery()
        #expect(journal.names(query) == names(1...20))
        query.tail = 12
        #expect(journal.names(query) == names(9...20))
        (query.since, query.until, query.tail) = (time(3), time(12), 4)
        #expect(journal.names(query) == names(9...12))
        try query.add(.object, "c2")
        try query.add(.object, "c3")
        #expect(journal.names(query) == ["c3"])
        query.tail = 0
        #expect(journal.names(query) == [])
    }
}
