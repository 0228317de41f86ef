package import ClusterSecurity
import Consensus
package import SwarmCore

/// Where a pass over all records has come to; see ``SQLiteLogStorage/resealSome(_:)``.
package struct Resealing: Sendable {
    fileprivate var entry: LogIndex? = 0

    package init() {}
}

/// The file's layout, and under which key it lies.
extension SQLiteLogStorage {
    /// `PRAGMA user_version`: whether a sealed file may hold clear records must not depend on the records.
    enum Form: Int64 { case unmade = 0, clear = 1, sealed = 2 }

    /// Entries that are sealed anew in one transaction.
    private static let resealedEntriesMax = 64

    static let tables = [
        "CREATE TABLE log_state (id INTEGER PRIMARY KEY CHECK (id = 1), record BLOB NOT NULL) STRICT",
        "CREATE TABLE log_entry (log_index INTEGER PRIMARY KEY, term INTEGER NOT NULL, kind INTEGER NOT NULL, "
            + "record BLOB NOT NULL) STRICT",
    ]

    func prepareFile() throws(SwarmError) {
        guard case .integer(let number)? = try connection.query("PRAGMA user_version").first?.first,
            let form = Form(rawValue: number)
        else { throw damaged("format number", "or was it written by a newer swarmd?") }
        let wanted: Form = entrySeal.ring == nil ? .clear : .sealed
        switch (form, wanted) {
        case (.unmade, _): try make(wanted)
        case (.clear, .clear), (.sealed, _):
            guard entrySeal.ring != nil || form == .clear else {
                throw SwarmError(.internal, "\(path): the log is encrypted and needs this node's storage key")
            }
        case (.clear, _):
            // What the tail has is clear, too.
            let rings = (entrySeal.ring, imageSeal.ring)
            (entrySeal.ring, imageSeal.ring) = (nil, nil)
            try takeUp()
            try fold()
            (entrySeal.ring, imageSeal.ring) = rings
            try sealAll()
        }
    }

    private func make(_ form: Form) throws(SwarmError) {
        guard try connection.query("SELECT 1 FROM sqlite_master").isEmpty else {
            throw damaged("format number", "it is missing")
        }
        try write { () throws(SwarmError) in
            for table in Self.tables { try connection.execute(table) }
            try writeState(LogState())
            try connection.execute("PRAGMA user_version = \(form.rawValue)")
        }
    }

    // MARK: Keys

    /// Seals with other rings from now on; what lies under their older keys still opens.
    package func use(log: KeyRing, snapshot: KeyRing) throws(SwarmError) {
        let wasClear = entrySeal.ring == nil
        if wasClear { try fold() }
        let former = (entrySeal, imageSeal)
        (entrySeal.ring, imageSeal.ring) = (log, snapshot)
        guard wasClear else { return }
        do throws(SwarmError) { try sealAll() } catch {
            (entrySeal, imageSeal) = former
            throw error
        }
    }

    /// Writes every record that lies under an older key anew, so that those keys can be dropped.
    package func reseal() throws(SwarmError) {
        var progress = Resealing()
        while try resealSome(&progress) {}
    }

    /// One transaction's worth of ``reseal()``, so that other writes can go in between.
    ///
    /// - Returns: whether more is left.
    package func resealSome(_ progress: inout Resealing) throws(SwarmError) -> Bool {
        if let entry = progress.entry {
            progress.entry = try rewriteEntries(after: entry, from: entrySeal)
            return true
        }
        var next = state
        if let head = try rewriteImage() { next.snapshot = head }
        try fold(LogChange(state: next, kept: next.lastIndex, entries: []))
        return false
    }

    /// All of it in one transaction: a file that is half sealed would have no name.
    private func sealAll() throws(SwarmError) {
        let clear = RecordSeal(path: path, ring: nil)
        var next = state
        if let head = try rewriteImage(from: clear) { next.snapshot = head }
        try write { () throws(SwarmError) in
            var entry: LogIndex? = 0
            while let after = entry { entry = try rewriteEntries(after: after, from: clear, inTransaction: true) }
            try writeState(next)
            try connection.execute("PRAGMA user_version = \(Form.sealed.rawValue)")
        }
        state = next
        tail.remove()
        removeGarbage()
    }

    /// - Returns: the last index that was looked at; nil when there is none after `index`.
    private func rewriteEntries(
        after index: LogIndex, from seal: RecordSeal, inTransaction: Bool = false
    ) throws(SwarmError) -> LogIndex? {
        let rows = try connection.query(
            "SELECT log_index, term, kind, record FROM log_entry WHERE log_index > ? ORDER BY log_index LIMIT ?",
            [Self.value(index), .integer(Int64(Self.resealedEntriesMax))])
        guard case .integer(let last)? = rows.last?.first else { return nil }
        let old = rows.filter { mustRewrite($0[3], from: seal) }
        try run(inTransaction, old.isEmpty) { () throws(SwarmError) in
            for row in old {
                let entry = try self.entry(row, seal)
                try connection.execute(
                    "UPDATE log_entry SET record = ? WHERE log_index = ?",
                    [.blob(entrySeal.close(entry.payload, at: Self.place(of: entry))), row[0]])
            }
        }
        return LogIndex(bitPattern: last)
    }

    private func mustRewrite(_ record: SQLiteConnection.Value, from seal: RecordSeal) -> Bool {
        guard case .blob(let bytes) = record else { return true }
        return seal.ring == nil || seal.isSealedWithOlderKey(bytes)
    }

    private func run(
        _ isInTransaction: Bool, _ isNeedless: Bool, _ body: () throws(SwarmError) -> Void
    ) throws(SwarmError) {
        if isNeedless { return }
        if isInTransaction { try body() } else { try write(body) }
    }
}
