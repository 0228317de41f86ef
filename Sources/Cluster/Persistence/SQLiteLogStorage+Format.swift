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
    private enum Form: Int64 { case unmade = 0, clear = 1, sealed = 2 }

    /// Entries that are sealed anew in one transaction.
    private static let resealedEntriesMax = 64

    private static let tables = [
        "CREATE TABLE log_state (id INTEGER PRIMARY KEY CHECK (id = 1), record BLOB NOT NULL) STRICT",
        "CREATE TABLE log_entry (log_index INTEGER PRIMARY KEY, term INTEGER NOT NULL, kind INTEGER NOT NULL, "
            + "record BLOB NOT NULL) STRICT",
    ]

    func prepareFile() throws(SwarmError) {
        guard case .integer(let number)? = try connection.query("PRAGMA user_version").first?.first,
            let form = Form(rawValue: number)
        else { throw damaged("format number", "or was it written by a newer swarmd?") }
        let wanted: Form = entrySeal.ring == nil ? .clear : .sealed
        guard form != .unmade else { return try make(wanted) }
        guard form == wanted else {
            throw form == .sealed
                ? SwarmError(.internal, "\(path): the log is encrypted and needs this node's storage key")
                : damaged("format number", "every release encrypts the log, but this one is marked as clear")
        }
    }

    private func make(_ form: Form) throws(SwarmError) {
        guard try connection.query("SELECT 1 FROM sqlite_master").isEmpty else {
            throw damaged("format number", "it is missing, or the file has a layout that no release wrote")
        }
        try write { () throws(SwarmError) in
            for table in Self.tables { try connection.execute(table) }
            try writeState(LogState())
            try connection.execute("PRAGMA user_version = \(form.rawValue)")
        }
    }

    // MARK: Keys

    /// Seals with other rings from now on; what lies under their older keys still opens.
    package func use(log: KeyRing, snapshot: KeyRing) {
        precondition(entrySeal.ring != nil, "a clear log takes no keys")
        entrySeal.ring = log
        imageSeal.ring = snapshot
    }

    /// Rewrites records that lie under an older key, so that those keys can be dropped. Each call is one transaction,
    /// so that other writes can go in between.
    ///
    /// - Returns: whether more is left.
    package func resealSome(_ progress: inout Resealing) throws(SwarmError) -> Bool {
        if let entry = progress.entry {
            progress.entry = try rewriteEntries(after: entry)
            return true
        }
        var next = state
        if let head = try rewriteImage() { next.snapshot = head }
        try fold(LogChange(state: next, kept: next.lastIndex, entries: []))
        return false
    }

    /// - Returns: the last index that was looked at; nil when there is none after `index`.
    private func rewriteEntries(after index: LogIndex) throws(SwarmError) -> LogIndex? {
        let rows = try connection.query(
            "SELECT log_index, term, kind, record FROM log_entry WHERE log_index > ? ORDER BY log_index LIMIT ?",
            [Self.value(index), .integer(Int64(Self.resealedEntriesMax))])
        guard case .integer(let last)? = rows.last?.first else { return nil }
        let old = rows.filter { mustRewrite($0[3]) }
        guard !old.isEmpty else { return LogIndex(bitPattern: last) }
        try write { () throws(SwarmError) in
            for row in old {
                let entry = try self.entry(row)
                try connection.execute(
                    "UPDATE log_entry SET record = ? WHERE log_index = ?",
                    [.blob(entrySeal.close(entry.payload, at: Self.place(of: entry))), row[0]])
            }
        }
        return LogIndex(bitPattern: last)
    }

    private func mustRewrite(_ record: SQLiteConnection.Value) -> Bool {
        guard case .blob(let bytes) = record else { return true }
        return entrySeal.isSealedWithOlderKey(bytes)
    }
}
