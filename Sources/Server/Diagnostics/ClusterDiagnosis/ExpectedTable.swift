/// What one of a node's tables should hold.
struct ExpectedTable: Sendable {
    struct Row: Sendable {
        enum Match: Sendable {
            case exact
            /// At least one of the required values, if there are any.
            case nonEmptySubset
            case anything
        }

        /// What the key means to a user, such as "service web".
        var subject: String
        var values: [String]
        /// Those of the values that may be missing.
        var optional: Set<String> = []
        var match = Match.exact
    }

    /// One way in which a node's row differs.
    struct Mismatch: Sendable, Equatable {
        var key: String
        /// Nil if the key is not expected at all.
        var subject: String?
        var missing: [String]
        var unexpected: [String]
    }

    private let rows: [String: Row]
    /// Keys that must have no values, whatever `rows` says.
    private var emptiedKeys: Set<String> = []
    private(set) var digest: TableDigest

    init(_ id: TableID, _ rows: [String: Row]) {
        self.rows = rows
        digest = TableDigest(id, bucketCount: rows.count / TableDigest.rowsPerBucket)
        for (key, row) in rows { digest.add(key, row.values) }
    }

    /// The table for a node that has no values under these keys. The rows are shared, not copied.
    func emptying(_ keys: [String]) -> ExpectedTable {
        var table = self
        for key in keys where table.emptiedKeys.insert(key).inserted {
            table.digest.remove(key, rows[key]?.values ?? [])
        }
        return table
    }

    /// Ordered by key.
    func mismatches(in report: TableReport) -> [Mismatch] {
        guard !report.buckets.isEmpty else { return [] }
        let keys = Set(rows.keys.filter { report.buckets.contains(digest.bucket(of: $0)) }).union(report.rows.keys)
        return keys.subtracting(report.unknownKeys).sorted().compactMap { mismatch(of: $0, report.rows[$0] ?? []) }
    }

    private func mismatch(of key: String, _ found: [String]) -> Mismatch? {
        let row = rows[key]
        let expected = Set(emptiedKeys.contains(key) ? [] : row?.values ?? [])
        let required = expected.subtracting(row?.optional ?? [])
        var missing = required.subtracting(found)
        switch row?.match ?? .exact {
        case .exact: break
        case .nonEmptySubset: if missing.count < required.count { missing = [] }
        case .anything: return nil
        }
        let unexpected = Set(found).subtracting(expected)
        guard !missing.isEmpty || !unexpected.isEmpty else { return nil }
        return Mismatch(key: key, subject: row?.subject, missing: missing.sorted(), unexpected: unexpected.sorted())
    }
}
