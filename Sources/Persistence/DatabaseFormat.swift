package import SwarmCore

/// The ``DataFormat`` of a SQLite file, kept as `PRAGMA application_id`. Earlier releases leave that field at zero.
package enum DatabaseFormat {
    /// "SW" in the upper half; the format is in the lower half.
    private static let mark: UInt32 = 0x5357_0000
    private static let magic = Array("SQLite format 3\0".utf8)
    /// Offsets in the database header; see https://www.sqlite.org/fileformat.html.
    private static let userVersionOffset = 60
    private static let applicationOffset = 68

    /// Throws `failedPrecondition` if a newer release wrote the file. A missing or damaged file passes.
    ///
    /// It reads the header directly, because SQLite may write when it opens a file. This process must not have the
    /// database open: closing any descriptor of a file releases the process's locks on it.
    package static func check(_ path: String) throws(SwarmError) {
        guard let header = try? FileReader(path)?.read(applicationOffset + 4), header.count == applicationOffset + 4,
            header.starts(with: magic)
        else { return }
        func number(at offset: Int) -> UInt32 { header[offset..<offset + 4].reduce(0) { $0 << 8 | UInt32($1) } }
        let stamp = number(at: applicationOffset)
        let version = max(stamp & 0xFFFF_0000 == mark ? stamp & 0xFFFF : 0, number(at: userVersionOffset))
        try DataFormat.check(Int(version), of: path)
    }

    /// Writes this build's format into the file itself, not only into its journal, so that ``check(_:)`` sees it.
    static func stamp(_ connection: SQLiteConnection) throws(SwarmError) {
        let stamp = Int64(mark) + Int64(DataFormat.current)
        guard try connection.query("PRAGMA application_id") != [[.integer(stamp)]] else { return }
        try connection.execute("PRAGMA application_id = \(stamp)")
        try connection.emptyJournal()
    }
}
