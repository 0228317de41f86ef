package import ClusterSecurity
package import Consensus
package import SwarmCore

/// Raft's log, hard state and snapshot: the newest writes in a file of their own (``LogTail``), the snapshot's image in
/// another one (``SnapshotFile``), all else in SQLite's; every call returns when the bytes are on the disk.
///
/// One record says what there must be: term, vote, the last index and the snapshot's head. It is written with every
/// transaction, so that lost rows are noticed like changed ones. With rings all records are sealed, each for its own
/// place; without (tests), each carries a checksum. Damage is refused by name and never replayed.
///
/// A batch costs one record in the tail. SQLite's file takes over what is there when the tail is long, and when the log
/// is opened and closed. What outlives a snapshot begins the next tail.
///
/// Used by one thread at a time; see ``LogWriter``. Errors are sorted by ``SwarmError/diskTrouble``.
package final class SQLiteLogStorage {
    /// So many entries that outlive a snapshot are no rows any more.
    static let carriedEntriesMin = 64
    let path: String
    let connection: SQLiteConnection
    var entrySeal: RecordSeal
    var imageSeal: RecordSeal
    let tail: LogTail
    /// What the disk has, in both files.
    var state = LogState()
    /// So far SQLite's rows hold; ``recent`` follows.
    private var rowsThrough: LogIndex = 0
    /// Entries that only the tail has; their payloads are the log's own, and cost nothing twice.
    private var recent: [Entry] = []
    /// The tail was found with something in it: its end may be torn, and nothing may follow there.
    private var mustFold = false
    /// Snapshots whose images are being written; any other that is not in force is garbage.
    var beingWritten: Set<UInt64> = []
    /// A write failed half-way: its remains must not look like damage after a crash.
    var mustEmptyJournal = false
    private var isOpen = false

    /// Opens the file or makes it.
    ///
    /// - Parameters:
    ///   - log: of purpose `.raftLog`, primary key first.
    ///   - snapshot: of purpose `.snapshot`; given if and only if `log` is.
    ///   - isExclusive: see ``SQLiteConnection``.
    ///   - tailByteCountMax: how long the tail may get; nil for what is usual.
    package init(
        path: String, log: KeyRing? = nil, snapshot: KeyRing? = nil, isExclusive: Bool = false,
        tailByteCountMax: Int? = nil
    ) throws(SwarmError) {
        precondition((log == nil) == (snapshot == nil), "both rings or none")
        precondition(log?.purpose ?? .raftLog == .raftLog && snapshot?.purpose ?? .snapshot == .snapshot, "mixed up")
        self.path = path
        tail = LogTail(path: path + "-tail", byteCountMax: tailByteCountMax ?? LogTail.usualByteCountMax)
        (entrySeal, imageSeal) = (RecordSeal(path: path, ring: log), RecordSeal(path: path, ring: snapshot))
        try DatabaseFormat.check(path)
        try JournalFile.check(path + "-wal")
        connection = try SQLiteConnection(path: path, isExclusive: isExclusive)
        // A full disk cannot take the journal, which then simply stays.
        do throws(SwarmError) { try connection.emptyJournal() } catch {
            guard error.diskTrouble.mayPass else { throw error }
        }
        try prepareFile()
        try takeUp()
        // A full disk cannot take the stamp, and a file without one is read all the same.
        if (try? DatabaseFormat.stamp(connection)) == nil { mustEmptyJournal = true }
        removeGarbage()
        isOpen = true
    }

    deinit {
        // A log that was refused stays as it is. What cannot be moved now stays in the tail, and is found there.
        guard isOpen, tail.isEmpty && !mustFold || (try? fold()) != nil else { return }
        tail.remove()
    }

    /// Everything a member needs to go on where it stopped.
    package func recover() throws(SwarmError) -> RecoveredState {
        guard try readState().round == state.round else {
            throw damaged(LogState.place.name, "it is not the expected record")
        }
        var recovered = RecoveredState()
        recovered.hardState = state.hardState
        if let head = state.snapshot {
            (recovered.snapshotIndex, recovered.snapshotTerm) = (head.index, head.term)
            (recovered.configuration, recovered.snapshot) = (
                head.configuration, try SnapshotFile(head: head, seal: imageSeal).read()
            )
        }
        var last = state.snapshotIndex
        try connection.forEachRow(
            "SELECT log_index, term, kind, record FROM log_entry WHERE log_index > ? AND log_index <= ? "
                + "ORDER BY log_index",
            [Self.value(last), Self.value(rowsThrough)]
        ) { row throws(SwarmError) in
            let entry = try self.entry(row)
            guard entry.index == last + 1 else { throw damaged("entry \(last + 1)", "it is missing") }
            last = entry.index
            recovered.entries.append(entry)
        }
        guard last == rowsThrough else {
            throw damaged("end of the log", "it ends at \(last) and not at \(rowsThrough)")
        }
        recovered.entries += recent
        return recovered
    }

    package func persist(_ batch: LogBatch) throws(SwarmError) { try persist([batch]) }

    /// Writes all of them at once; the image of a snapshot that is among them goes ahead.
    package func persist(_ batches: [LogBatch]) throws(SwarmError) {
        guard var batch = batches.first else { return }
        for next in batches.dropFirst() { batch.absorb(next) }
        if let snapshot = batch.snapshot, snapshot.index > state.snapshotIndex {
            let file = try beginSnapshot(
                index: snapshot.index, term: snapshot.term, configuration: snapshot.configuration,
                byteCount: snapshot.image.count)
            defer { abandon(file) }
            _ = try file.write(snapshot.image)
            return try fold(change(by: batch, file.head))
        }
        let change = try change(by: batch)
        let record = TailRecord(hardState: change.state.hardState, kept: change.kept, entries: Array(change.entries))
        // After a write that failed, SQLite's journal may hold it all the same: nothing else may come before that is
        // settled. And where the tail finds no room, the file may have free pages.
        guard !mustFold, !mustEmptyJournal, tail.hasRoom, (try? tail.append(record, entrySeal)) != nil else {
            return try fold(change)
        }
        take(change)
    }

    /// Nothing is written for the moment: from now on damage to the last write is known from a torn one.
    package func confirm() { tail.confirm(entrySeal) }

    /// Forgets term, vote, log and snapshot.
    package func eraseLog() throws(SwarmError) {
        try fold(LogChange(state: LogState(round: state.round), kept: 0, entries: []))
    }

    /// Makes this member the whole cluster (`--force-new-cluster`), in one transaction.
    ///
    /// - Returns: what is stored from then on.
    @discardableResult
    package func forceNewCluster(of member: MemberID) throws(SwarmError) -> RecoveredState {
        var recovered = try recover()
        try persist([recovered.forceNewCluster(of: member)])
        return recovered
    }

    // MARK: The tail

    /// What is stored, the tail on top of the file.
    private func takeUp() throws(SwarmError) {
        state = try readState()
        (rowsThrough, recent) = (state.lastIndex, [])
        tail.begin(round: state.round, isFolded: false)
        let records = try tail.read(round: state.round, entrySeal)
        let carried = records.first.map { $0.kept + LogIndex($0.entries.count) }
        guard state.carriedIndex == 0 || carried == state.carriedIndex else {
            throw damaged("journal", "its first write is missing")
        }
        state.carriedIndex = 0
        for record in records {
            guard record.kept <= state.lastIndex, record.kept >= state.snapshotIndex else {
                throw damaged("journal", "a write does not follow the one before it")
            }
            var next = state
            next.hardState = record.hardState
            next.lastIndex = record.kept + LogIndex(record.entries.count)
            take(LogChange(state: next, kept: record.kept, entries: record.entries[...]))
            mustFold = true
        }
        guard mustFold else { return }
        // A full disk cannot take it, and can be read all the same.
        do throws(SwarmError) { try fold() } catch {
            guard error.diskTrouble.mayPass else { throw error }
        }
    }

    /// Notes what is on the disk now.
    private func take(_ change: LogChange) {
        state = change.state
        if change.kept < rowsThrough {
            (rowsThrough, recent) = (change.kept, [])
        } else {
            recent.removeLast(recent.count - Int(change.kept - rowsThrough))
        }
        recent += change.entries
    }

    /// Moves what the tail has into the file, with a change on top of it, in one transaction.
    ///
    /// - Parameter carries: leave many entries to the next tail: as many rows would hold up what comes next.
    func fold(_ change: LogChange? = nil, carries: Bool = false) throws(SwarmError) {
        let change = change ?? LogChange(state: state, kept: state.lastIndex, entries: [])
        var next = change.state
        next.round = max(state.round, tail.newestRound) + 1
        let later = recent.filter { $0.index > next.snapshotIndex && $0.index <= change.kept } + change.entries
        let (kept, formerSnapshot) = (max(next.snapshotIndex, min(rowsThrough, change.kept)), state.snapshot)
        var (stored, former): (LogState, LogTail.Position?) = (next, nil)
        if carries, later.count >= Self.carriedEntriesMin, !mustFold, !mustEmptyJournal {
            let record = TailRecord(hardState: next.hardState, kept: kept, entries: later)
            former = try? tail.carry(record, to: next.round, entrySeal)
            if former != nil {
                (stored.lastIndex, stored.carriedIndex) = (kept, next.lastIndex)
            } else {
                // The record may lie there whole, and only its sync have failed: the round that it begins must not be.
                next.round = tail.newestRound + 1
                stored = next
            }
        }
        do throws(SwarmError) {
            try write { () throws(SwarmError) in
                try connection.execute("DELETE FROM log_entry WHERE log_index <= ?", [Self.value(next.snapshotIndex)])
                try connection.execute("DELETE FROM log_entry WHERE log_index > ?", [Self.value(kept)])
                if former == nil { for entry in later { try insert(entry) } }
                try writeState(stored)
            }
        } catch {
            if let former { tail.goBack(to: former) }
            throw error
        }
        (state, mustFold) = (next, false)
        (rowsThrough, recent) = former == nil ? (next.lastIndex, []) : (kept, later)
        if former == nil { tail.begin(round: next.round, isFolded: true) }
        if next.snapshot != formerSnapshot { removeGarbage() }
    }

    private func insert(_ entry: Entry) throws(SwarmError) {
        try connection.execute(
            "INSERT INTO log_entry VALUES (?, ?, ?, ?)",
            [
                Self.value(entry.index), Self.value(entry.term), .integer(Int64(entry.kind.rawValue)),
                .blob(entrySeal.close(entry.payload, at: Self.place(of: entry))),
            ])
    }

    // MARK: Steps

    /// What becomes of the log by a batch; a snapshot that is not newer than the stored one changes nothing.
    func change(by batch: LogBatch, _ snapshot: StoredSnapshot? = nil) throws(SwarmError) -> LogChange {
        var next = state
        if let hardState = batch.hardState { next.hardState = hardState }
        if let snapshot, snapshot.index > next.snapshotIndex {
            (next.snapshot, next.lastIndex) = (snapshot, max(next.lastIndex, snapshot.index))
        }
        if let first = batch.truncateFrom, first <= next.lastIndex {
            next.lastIndex = max(first == 0 ? 0 : first - 1, next.snapshotIndex)
        }
        let kept = next.lastIndex
        let entries = batch.entries.drop { $0.index <= next.snapshotIndex }
        for entry in entries {
            guard entry.index == next.lastIndex + 1 else {
                throw SwarmError(
                    .internal, "\(path): entry \(entry.index) cannot follow entry \(next.lastIndex) in the log")
            }
            next.lastIndex = entry.index
        }
        return LogChange(state: next, kept: kept, entries: entries)
    }

    /// One transaction.
    func write(_ body: () throws(SwarmError) -> Void) throws(SwarmError) {
        do throws(SwarmError) { try connection.transaction(body) } catch {
            mustEmptyJournal = true
            throw error
        }
        // Only if it can be done now: it is tidiness, and what was written is written.
        if mustEmptyJournal, (try? connection.emptyJournal()) != nil { mustEmptyJournal = false }
    }

    func writeState(_ state: LogState) throws(SwarmError) {
        let record = entrySeal.close(state.encoded(), at: LogState.place)
        try connection.execute("INSERT OR REPLACE INTO log_state VALUES (1, ?)", [.blob(record)])
    }

    private func readState() throws(SwarmError) -> LogState {
        let rows = try connection.query("SELECT record FROM log_state")
        guard rows.count == 1, case .blob(let record) = rows[0][0] else {
            throw damaged(LogState.place.name, "it is missing")
        }
        let bytes = try entrySeal.open(record, at: LogState.place)
        try DataFormat.check(Int(bytes.first ?? 0), of: path, supported: Int(LogState.formatVersion))
        guard let state = LogState(encoded: bytes) else { throw damaged(LogState.place.name, "it is malformed") }
        return state
    }

    /// From a row of index, term, kind and record.
    func entry(_ row: [SQLiteConnection.Value]) throws(SwarmError) -> Entry {
        guard case .integer(let index) = row[0] else { throw damaged("log", "a row is malformed") }
        guard case .integer(let term) = row[1], case .integer(let number) = row[2], case .blob(let record) = row[3],
            let kind = UInt8(exactly: number).flatMap(Entry.Kind.init(rawValue:))
        else { throw damaged("entry \(index)", "its kind is unknown") }
        var entry = Entry(term: Term(bitPattern: term), index: LogIndex(bitPattern: index), kind: kind)
        entry.payload = try entrySeal.open(record, at: Self.place(of: entry))
        return entry
    }

    func damaged(_ what: String, _ why: String) -> SwarmError { Damage.error(path, what, why) }

    static func value(_ number: UInt64) -> SQLiteConnection.Value { .integer(Int64(bitPattern: number)) }

    static func place(of entry: Entry) -> Place {
        Place("entry \(entry.index)", kind: 1, [entry.index, entry.term, UInt64(entry.kind.rawValue)])
    }
}

/// What a write makes of the log.
struct LogChange {
    var state: LogState
    /// The log ends here before the entries are appended.
    var kept: LogIndex
    var entries: ArraySlice<Entry>
}
