import Consensus
package import SwarmCore

/// The steps of the node's migration that convert `raft.db`.
///
/// They need no key, so they also run on a locked node. Each writes its files first and ends with one transaction, so
/// an interrupted step leaves the old layout whole.
package struct LogMigration {
    private let path: String

    /// This process must not have the log open.
    package init(path: String) { self.path = path }

    /// The records stay clear until the log is opened with its keys, which seals them.
    package func convertFirstLayout() throws(SwarmError) {
        guard let connection = try open(ifItHas: "entry") else { return }
        let former = try FirstLayout.read(connection, path)
        let seal = RecordSeal(path: path, ring: nil)
        var state = LogState(hardState: former.hardState, lastIndex: former.entries.last?.index ?? former.snapshotIndex)
        if former.snapshotIndex > 0 {
            let head = StoredSnapshot(
                generation: 1, index: former.snapshotIndex, term: former.snapshotTerm, byteCount: former.snapshot.count)
            _ = try SnapshotFile(head: head, seal: seal).write(former.snapshot)
            state.snapshot = head
        }
        try connection.transaction { () throws(SwarmError) in
            for table in SQLiteLogStorage.tables { try connection.execute(table) }
            for entry in former.entries { try SQLiteLogStorage.insert(entry, into: connection, seal) }
            try SQLiteLogStorage.write(state, to: connection, seal)
            try connection.execute("PRAGMA user_version = \(SQLiteLogStorage.Form.clear.rawValue)")
            for table in ["entry", "hard_state", "snapshot"] { try connection.execute("DROP TABLE \(table)") }
        }
    }

    /// Only the sealed state says which image is in force, so all get a file. The log removes the others when it opens.
    package func moveSnapshotsToFiles() throws(SwarmError) {
        guard let connection = try open(ifItHas: "snapshot_piece") else { return }
        // A row's number has the generation above 20 bits, and the piece below.
        for row in try connection.query("SELECT DISTINCT id >> 20 FROM snapshot_piece") {
            guard case .integer(let generation) = row[0] else { continue }
            let file = try FileWriter(SnapshotFile.name(path, UInt64(bitPattern: generation)))
            try connection.forEachRow("SELECT record FROM snapshot_piece WHERE id >> 20 = ? ORDER BY id", row) {
                piece throws(SwarmError) in
                if case .blob(let record) = piece[0] { try file.write(record) }
            }
            try file.sync()
        }
        try FileWriter.syncFolder(of: path)
        try connection.execute("DROP TABLE snapshot_piece")
    }

    private func open(ifItHas table: String) throws(SwarmError) -> SQLiteConnection? {
        // A file gets its format only after it has opened in today's layout.
        guard try FileReader(path) != nil, DatabaseFormat.version(of: path) == nil else { return nil }
        // SQLite would drop a damaged journal without a word.
        try JournalFile.check(path + "-wal")
        let connection = try SQLiteConnection(path: path, isExclusive: true)
        let found = try connection.query("SELECT 1 FROM sqlite_master WHERE name = ?", [.text(table)])
        return found.isEmpty ? nil : connection
    }
}

/// The first layout knew one node, and had no keys and no pieces.
private enum FirstLayout {
    static func read(_ connection: SQLiteConnection, _ path: String) throws(SwarmError) -> RecoveredState {
        var state = RecoveredState()
        for row in try connection.query("SELECT term, vote, checksum FROM hard_state") {
            guard case .integer(let term) = row[0] else { throw damaged(path, "hard state") }
            var vote: Int64?
            if case .integer(let member) = row[1] { vote = member }
            guard row[2] == checksum([term, vote ?? -1], []) else { throw damaged(path, "hard state") }
            state.hardState = HardState(term: Term(bitPattern: term), vote: vote.map { MemberID(bitPattern: $0) })
        }
        for row in try connection.query("SELECT log_index, term, image, checksum FROM snapshot") {
            guard case .integer(let index) = row[0], case .integer(let term) = row[1], case .blob(let image) = row[2],
                row[3] == checksum([index, term], image)
            else { throw damaged(path, "snapshot") }
            (state.snapshotIndex, state.snapshotTerm) = (LogIndex(bitPattern: index), Term(bitPattern: term))
            state.snapshot = image
        }
        for row in try connection.query(
            "SELECT log_index, term, kind, payload, checksum FROM entry ORDER BY log_index")
        {
            let last = state.entries.last?.index ?? state.snapshotIndex
            guard case .integer(let index) = row[0], case .integer(let term) = row[1],
                case .integer(let rawKind) = row[2], case .blob(let payload) = row[3],
                row[4] == checksum([index, term, rawKind], payload),
                let kind = UInt8(exactly: rawKind).flatMap(Entry.Kind.init(rawValue:))
            else { throw damaged(path, "entry after index \(last)") }
            let position = LogIndex(bitPattern: index)
            guard position > state.snapshotIndex else { continue }
            guard position == last + 1 else { throw damaged(path, "entry after index \(last)") }
            state.entries.append(
                Entry(term: Term(bitPattern: term), index: position, kind: kind, payload: payload))
        }
        return state
    }

    private static func damaged(_ path: String, _ what: String) -> SwarmError {
        Damage.error(path, what, "its checksum does not match")
    }

    private static func checksum(_ numbers: [Int64], _ bytes: [UInt8]) -> SQLiteConnection.Value {
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        for number in numbers {
            for shift in stride(from: 0, to: 64, by: 8) {
                hash = (hash ^ (UInt64(bitPattern: number) >> UInt64(shift) & 0xFF)) &* 0x100_0000_01b3
            }
        }
        for byte in bytes { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
        hash ^= hash >> 29
        return .integer(Int64(bitPattern: hash &* 0x94D0_49BB_1331_11EB))
    }
}
