import Consensus
import Glibc
import SwarmCore
import Testing

@testable import Persistence

/// The newest writes, which lie in a file of their own: what a crash, a cut or a flipped bit there leaves of the log.
@Suite struct LogTailTests {
    /// A store's files at one moment, as a power failure would leave them.
    private struct Remains {
        var database: [UInt8]
        var journal: [UInt8]
        var tail: [UInt8]
        /// Images and the other tail, by what their names end in.
        var others: [String: [UInt8]] = [:]

        init(_ scratch: Scratch) {
            (database, journal) = (Files.read(scratch.database), Files.read(scratch.journal))
            tail = Files.read(scratch.tail)
            for path in scratch.images + scratch.files("-tail-") {
                others[String(path.dropFirst(scratch.path.count))] = Files.read(path)
            }
        }

        func recovered(in scratch: Scratch) -> Result<RecoveredState, SwarmError> {
            scratch.remove()
            for (path, content) in [(scratch.database, database), (scratch.journal, journal), (scratch.tail, tail)]
            where !content.isEmpty { Files.write(path, content) }
            for (name, content) in others { Files.write(scratch.path + name, content) }
            do throws(SwarmError) {
                let storage = try SQLiteLogStorage(
                    path: scratch.database, log: Rings.log(Rings.first), snapshot: Rings.snapshot(Rings.first),
                    isExclusive: true)
                return .success(try storage.recover())
            } catch { return .failure(error) }
        }
    }

    /// Batches that append, cut and vote, some larger than a block, and the state after each.
    private func history(_ scratch: Scratch) throws -> (storage: SQLiteLogStorage, states: [RecoveredState]) {
        let storage = try Rings.storage(scratch.database, Rings.first)
        try storage.persist(Batches.batch(1, Batches.entries(1...9), term: 1))
        try storage.saveSnapshot(index: 4, term: 1, configuration: nil, image: [1, 2, 3])
        var states = [try storage.recover()]
        for number in 2...7 as ClosedRange<UInt64> {
            let last = states[states.count - 1].entries.last?.index ?? 0
            var entries = [Batches.entry(last + 1, term: number), Batches.entry(last + 2, term: number)]
            var cut: LogIndex?
            // Cuts go behind the tail, too, into what SQLite has.
            if number % 2 == 0 {
                cut = last - number / 2
                entries = [Batches.entry(last - number / 2, term: number)]
            }
            if number == 5 { entries[0].payload = [UInt8](repeating: 5, count: 9000) }
            try storage.persist(Batches.batch(number, entries, term: number, truncate: cut))
            states.append(try storage.recover())
        }
        return (storage, states)
    }

    @Test func `a crash at any moment leaves all that was acknowledged`() throws {
        let (scratch, copy) = (Scratch(in: "/dev/shm"), Scratch(in: "/dev/shm"))
        let (storage, states) = try history(scratch)
        #expect(try Remains(scratch).recovered(in: copy).get() == states[6])
        // A snapshot takes over what outlives it, and the tail's remains count no more.
        try storage.saveSnapshot(index: 7, term: 1, configuration: nil, image: [9])
        let saved = try storage.recover()
        #expect(try Remains(scratch).recovered(in: copy).get() == saved)
        let next = (saved.entries.last?.index ?? 7) + 1
        try storage.persist(Batches.batch(8, [Batches.entry(next, term: 9)], term: 9))
        #expect(try Remains(scratch).recovered(in: copy).get() == storage.recover())
        #expect(try storage.recover().entries.last?.term == 9)
    }

    /// Every byte of the last record, which fits into a block, and of the others' heads; some between.
    private func offsets(_ tail: [UInt8]) -> [Int] {
        let end = (tail.lastIndex { $0 != 0 } ?? 0) + 1
        let last = (end - 1) / 4096 * 4096
        return (0...end).filter { $0 >= last || $0 % 4096 < 48 || $0 % 97 == 3 }
    }

    @Test func `a tail cut anywhere gives the state after one of the batches`() throws {
        let (scratch, copy) = (Scratch(in: "/dev/shm"), Scratch(in: "/dev/shm"))
        let (storage, states) = try history(scratch)
        let whole = Remains(scratch)
        var reached: [Int] = []
        for length in offsets(whole.tail) + [whole.tail.count] {
            for fill in [false, true] {
                var torn = whole
                // The file may have its length before it has its content.
                torn.tail = Array(whole.tail[..<length])
                if fill { torn.tail += [UInt8](repeating: 0, count: whole.tail.count - length) }
                let state = try torn.recovered(in: copy).get()
                guard let number = states.firstIndex(of: state) else {
                    Issue.record("cut at \(length): a state that never was")
                    continue
                }
                reached.append(number)
            }
        }
        #expect(reached == reached.sorted())
        #expect(Set(reached) == Set(0...6))
        withExtendedLifetime(storage) {}
    }

    @Test func `a bit that flips in the tail loses nothing that was acknowledged before the last write`() throws {
        let (scratch, copy) = (Scratch(in: "/dev/shm"), Scratch(in: "/dev/shm"))
        let (storage, states) = try history(scratch)
        let whole = Remains(scratch)
        var (refused, shortened) = (0, 0)
        for offset in offsets(whole.tail) {
            var changed = whole
            changed.tail[offset] ^= 1 << UInt8(offset % 8)
            switch changed.recovered(in: copy) {
            case .failure(let error):
                refused += 1
                #expect(error.message.contains("journal is damaged"), "at \(offset): \(error.message)")
                #expect(!error.diskTrouble.mayPass)
                // Refusing changes nothing: the file can still be looked at, or restored.
                #expect(Files.read(copy.tail) == changed.tail)
            case .success(states[6]): break
            // As after a power failure in the midst of the last write.
            case .success(states[5]): shortened += 1
            case .success: Issue.record("at \(offset): a state that was left behind long ago")
            }
        }
        #expect(refused > 100 && shortened > 10, "\(refused) \(shortened)")
        withExtendedLifetime(storage) {}
    }

    @Test func `a bit that flips in the last write is refused as well when nothing was written for a moment`() throws {
        let (scratch, copy) = (Scratch(in: "/dev/shm"), Scratch(in: "/dev/shm"))
        let (storage, states) = try history(scratch)
        storage.confirm()
        let whole = Remains(scratch)
        #expect(try whole.recovered(in: copy).get() == states[6])
        // The last write has the block before the one that says so.
        let end = (whole.tail.lastIndex { $0 != 0 } ?? 0) / 4096 * 4096
        var refused = 0
        for offset in Array(end - 4096..<end - 3840) + Array(end..<end + 100) {
            var changed = whole
            changed.tail[offset] ^= 1 << UInt8(offset % 8)
            switch changed.recovered(in: copy) {
            case .failure(let error):
                refused += 1
                #expect(offset < end && error.message.contains("journal is damaged"), "at \(offset): \(error.message)")
            case .success(let state): #expect(state == states[6], "at \(offset)")
            }
        }
        #expect(refused > 100, "\(refused)")
        // It is in nobody's way, and a crash in the midst of the next write leaves the one before.
        try storage.persist(Batches.batch(8, [Batches.entry((states[6].entries.last?.index ?? 0) + 1, term: 9)], term: 9))
        var torn = Remains(scratch)
        #expect(try torn.recovered(in: copy).get() == storage.recover())
        for offset in end + 60..<end + 4096 { torn.tail[offset] = whole.tail[offset] }
        #expect(try torn.recovered(in: copy).get() == states[6])
    }

    @Test func `a file that lost its last transaction does not open beside a tail that rests on it`() throws {
        let (scratch, copy) = (Scratch(in: "/dev/shm"), Scratch(in: "/dev/shm"))
        let storage = try Rings.storage(scratch.database, Rings.first)
        try storage.persist(Batches.batch(1, Batches.entries(1...3), term: 1))
        let before = Remains(scratch)
        try storage.fold()
        // Nothing has to be written for it, once there was a moment's rest.
        storage.confirm()
        for number in 2...3 as ClosedRange<UInt64> {
            var mixed = Remains(scratch)
            #expect(try mixed.recovered(in: copy).get() == storage.recover())
            (mixed.database, mixed.journal) = (before.database, before.journal)
            #expect(throws: SwarmError.self) { try mixed.recovered(in: copy).get() }
            try storage.persist(Batches.batch(number, [Batches.entry(number + 2)]))
        }
    }

    @Test func `another key neither reads the tail nor harms it`() throws {
        let (scratch, copy) = (Scratch(in: "/dev/shm"), Scratch(in: "/dev/shm"))
        let (storage, states) = try history(scratch)
        let whole = Remains(scratch)
        _ = whole.recovered(in: copy)
        Files.write(copy.database, whole.database)
        Files.write(copy.journal, whole.journal)
        Files.write(copy.tail, whole.tail)
        for (name, content) in whole.others { Files.write(copy.path + name, content) }
        #expect(throws: SwarmError.self) { try Rings.storage(copy.database, Rings.second) }
        #expect(throws: SwarmError.self) { try SQLiteLogStorage(path: copy.database) }
        #expect(try Rings.storage(copy.database, Rings.first).recover() == states[6])
        withExtendedLifetime(storage) {}
    }

    @Test func `a long tail goes into the file, and a closed log has none`() throws {
        let scratch = Scratch(in: "/dev/shm")
        let limit = 8 << 20
        do {
            let storage = try SQLiteLogStorage(
                path: scratch.database, log: Rings.log(Rings.first), snapshot: Rings.snapshot(Rings.first),
                tailByteCountMax: limit)
            for number in 1...20 as ClosedRange<UInt64> {
                var entry = Batches.entry(number)
                entry.payload = [UInt8](repeating: UInt8(number), count: 2 << 20)
                try storage.persist(Batches.batch(number, [entry], term: 1))
            }
            #expect(Files.read(scratch.tail).count < limit + 3 << 20)
            #expect(try storage.recover().entries.count == 20)
        }
        #expect(Files.read(scratch.tail).isEmpty)
        #expect(try Rings.storage(scratch.database, Rings.first).recover().entries.map(\.index) == Array(1...20))
    }

    @Test func `what was to begin the next tail is not taken for it when its sync has failed`() throws {
        let (scratch, twin, copy) = (Scratch(in: "/dev/shm"), Scratch(in: "/dev/shm"), Scratch(in: "/dev/shm"))
        func snapshot(_ scratch: Scratch) throws -> SQLiteLogStorage {
            let storage = try Rings.storage(scratch.database, Rings.first)
            try storage.persist(Batches.batch(1, Batches.entries(1...200), term: 1))
            try storage.saveSnapshot(index: 4, term: 1, configuration: nil, image: [1, 2, 3])
            return storage
        }
        // It takes what is written, and refuses the sync.
        #expect(symlink("/dev/null", scratch.tail + "-2") == 0)
        let storage = try snapshot(scratch)
        try storage.persist(Batches.batch(2, [Batches.entry(201)], term: 7))
        let written = try storage.recover()
        // What was written there all the same.
        let other = try snapshot(twin)
        var remains = Remains(scratch)
        remains.others[String((scratch.tail + "-2").dropFirst(scratch.path.count))] = Files.read(twin.tail + "-2")
        #expect(!Files.read(twin.tail + "-2").isEmpty)
        #expect(try remains.recovered(in: copy).get() == written)
        #expect(written.hardState.term == 7)
        withExtendedLifetime(other) {}
    }

    @Test func `what outlives a snapshot begins the next tail, and a crash at any moment loses none of it`() throws {
        let (scratch, copy) = (Scratch(in: "/dev/shm"), Scratch(in: "/dev/shm"))
        let storage = try Rings.storage(scratch.database, Rings.first)
        var (last, sequence) = (LogIndex(0), UInt64(0))
        func write(_ count: LogIndex) throws {
            for _ in 1...count {
                (last, sequence) = (last + 1, sequence + 1)
                try storage.persist(Batches.batch(sequence, [Batches.entry(last)], term: sequence))
            }
        }
        try write(9)
        for index in [4, 90, 170] as [LogIndex] {
            let file = try storage.beginSnapshot(index: index, term: 1, configuration: nil, byteCount: 3)
            try write(LogIndex(SQLiteLogStorage.carriedEntriesMin) + 20)
            #expect(try file.write([1, 2, 3]))
            let (before, remains) = (try storage.recover(), Remains(scratch))
            #expect(try storage.finish(file) == true)
            storage.abandon(file)
            let after = try storage.recover()
            #expect(after.entries.map(\.index) == Array((index + 1)...last))
            #expect(try storage.connection.query("SELECT count(*) FROM log_entry") == [[.integer(0)]])
            let now = Remains(scratch)
            #expect(try now.recovered(in: copy).get() == after)
            // The tail comes first, then the transaction that makes it count.
            var between = now
            (between.database, between.journal) = (remains.database, remains.journal)
            between.others.merge(remains.others) { newer, _ in newer }
            #expect(try between.recovered(in: copy).get() == before)
            // The record that begins the tail is more than a last write that may be torn.
            let names = ["-tail", "-tail-2"].map { "/raft.db" + $0 }
            var refused = 0
            for name in names {
                var changed = now
                if name == names[0] { changed.tail[100] ^= 1 } else { changed.others[name]?[100] ^= 1 }
                if case .failure(let error) = changed.recovered(in: copy) {
                    refused += 1
                    #expect(error.message.contains("journal is damaged"))
                }
            }
            #expect(refused == 1)
            try write(2)
            #expect(try Remains(scratch).recovered(in: copy).get() == storage.recover())
            // Now the transaction is known to have been there.
            between = Remains(scratch)
            (between.database, between.journal) = (remains.database, remains.journal)
            between.others.merge(remains.others) { newer, _ in newer }
            #expect(throws: SwarmError.self) { try between.recovered(in: copy).get() }
        }
    }
}
