import Consensus
import Glibc
import SwarmCore
import Testing

@testable import Persistence

@Suite struct LogMigrationTests {
    private let scratch = Scratch(in: "/dev/shm")
    private var migration: LogMigration { LogMigration(path: scratch.database) }

    private func open(_ isSealed: Bool) throws -> SQLiteLogStorage {
        isSealed ? try Rings.storage(scratch.database, Rings.first) : try SQLiteLogStorage(path: scratch.database)
    }

    private func migrate() throws {
        try migration.convertFirstLayout()
        try migration.moveSnapshotsToFiles()
    }

    @Test(arguments: [false, true])
    func `the first layout is converted without a key, also after an interruption`(isSealed: Bool) throws {
        try FirstLayoutFile.make(scratch.database)
        Files.write(scratch.database + "-snapshot-1", Array(repeating: 9, count: 100))
        for _ in 0..<2 { try migrate() }
        let storage = try open(isSealed)
        let state = try storage.recover()
        #expect(state.hardState == HardState(term: 3, vote: nil))
        #expect((state.snapshotIndex, state.snapshotTerm) == (2, 1))
        #expect(state.snapshot == [5, 6, 7])
        #expect(state.entries == [Batches.entry(3, term: 3)])
        #expect(scratch.images.count == 1)
        try storage.persist(Batches.batch(1, [Batches.entry(4)]))
        #expect(try storage.recover().entries.count == 2)
    }

    @Test func `a file that could not be converted is refused, and is converted later`() throws {
        try FirstLayoutFile.make(scratch.database)
        let obstacle = scratch.database + "-snapshot-1"
        mkdir(obstacle, 0o700)
        #expect(throws: SwarmError.self) { try migrate() }
        #expect(throws: SwarmError.self) { try open(true) }
        rmdir(obstacle)
        try migrate()
        #expect(try open(true).recover().snapshot == [5, 6, 7])
    }

    @Test(arguments: [false, true])
    func `the pieces in the database become a file, also after an interruption`(isSealed: Bool) throws {
        let image = (0..<(2 << 20 + 77)).map { UInt8(truncatingIfNeeded: $0 / 4099) }
        do {
            let storage = try open(isSealed)
            try storage.persist(Batches.batch(1, Batches.entries(1...3), term: 1))
            let head = StoredSnapshot(generation: 5, index: 2, term: 1, byteCount: image.count)
            let file = SnapshotFile(head: head, seal: storage.imageSeal)
            #expect(try file.write(image))
            #expect(try storage.finish(file) == true)
        }
        let path = scratch.database + "-snapshot-5"
        let whole = Files.read(path)
        do {
            let connection = try SQLiteConnection(path: scratch.database)
            try connection.execute("PRAGMA application_id = 0")
            try connection.execute("CREATE TABLE snapshot_piece (id INTEGER PRIMARY KEY, record BLOB NOT NULL) STRICT")
            let size = 1 << 20 + (isSealed ? 33 : 8)
            for number in 0..<3 {
                let record = Array(whole[(number * size)...].prefix(size))
                try connection.execute(
                    "INSERT INTO snapshot_piece VALUES (?, ?)", [.integer(5 << 20 + Int64(number)), .blob(record)])
            }
            // This image never came into force.
            try connection.execute("INSERT INTO snapshot_piece VALUES (?, ?)", [.integer(6 << 20), .blob([1])])
        }
        Files.write(path, Array(whole.prefix(5000)))
        for _ in 0..<2 { try migrate() }
        #expect(try open(isSealed).recover().snapshot == image)
        #expect(scratch.images == [path])
    }

    @Test func `a missing or current file is left alone`() throws {
        try migrate()
        #expect(scratch.files("").isEmpty)
        try open(true).persist(Batches.batch(1, Batches.entries(1...3), term: 1))
        let before = Files.read(scratch.database)
        try migrate()
        #expect(Files.read(scratch.database) == before)
    }
}

/// A file in the first layout, made here from its own description.
private enum FirstLayoutFile {
    static func make(_ path: String) throws {
        let connection = try SQLiteConnection(path: path)
        try connection.execute(
            "CREATE TABLE entry (log_index INTEGER PRIMARY KEY, term INTEGER NOT NULL, kind INTEGER NOT NULL, "
                + "payload BLOB NOT NULL, checksum INTEGER NOT NULL) STRICT")
        try connection.execute(
            "CREATE TABLE hard_state (id INTEGER PRIMARY KEY CHECK (id = 1), term INTEGER NOT NULL, vote INTEGER, "
                + "checksum INTEGER NOT NULL) STRICT")
        try connection.execute(
            "CREATE TABLE snapshot (id INTEGER PRIMARY KEY CHECK (id = 1), log_index INTEGER NOT NULL, "
                + "term INTEGER NOT NULL, image BLOB NOT NULL, checksum INTEGER NOT NULL) STRICT")
        try connection.execute(
            "INSERT INTO hard_state VALUES (1, 3, NULL, ?)", [.integer(checksum([3, -1], []))])
        try connection.execute(
            "INSERT INTO snapshot VALUES (1, 2, 1, ?, ?)",
            [.blob([5, 6, 7]), .integer(checksum([2, 1], [5, 6, 7]))])
        let entry = Batches.entry(3, term: 3)
        try connection.execute(
            "INSERT INTO entry VALUES (3, 3, 1, ?, ?)",
            [.blob(entry.payload), .integer(checksum([3, 3, 1], entry.payload))])
    }

    private static func checksum(_ numbers: [Int64], _ bytes: [UInt8]) -> Int64 {
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        for number in numbers {
            for shift in stride(from: 0, to: 64, by: 8) {
                hash = (hash ^ (UInt64(bitPattern: number) >> UInt64(shift) & 0xFF)) &* 0x100_0000_01b3
            }
        }
        for byte in bytes { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
        hash ^= hash >> 29
        return Int64(bitPattern: hash &* 0x94D0_49BB_1331_11EB)
    }
}
