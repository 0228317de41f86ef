package import SwarmCore

/// The ``DataFormat`` of a SQLite file, kept as `PRAGMA application_id`. Earlier releases leave that field at zero.
package enum DatabaseFormat {
    private static let magic = Array("SQLite format 3\0".utf8)
    /// In the database header; see https://www.sqlite.org/fileformat.html.
    private static let applicationOffset = 68

    /// "SW", the format and its complement. The header has no checksum, and a flipped bit must not look like a format.
    static func applicationID(of version: UInt8) -> Int64 { 0x5357_0000 | Int64(version) << 8 | Int64(~version) }

    /// Throws `failedPrecondition` if a newer release wrote the file. A missing or damaged file passes.
    ///
    /// It reads the header directly, because SQLite may write when it opens a file. This process must not have the
    /// database open: closing any descriptor of a file releases the process's locks on it.
    package static func check(_ path: String) throws(SwarmError) {
        if let version = version(of: path) { try DataFormat.check(version, of: path) }
    }

    /// Nil for a file that is missing, is damaged or has no format. As for ``check(_:)``, it must not be open.
    static func version(of path: String) -> Int? {
        guard let header = try? FileReader(path)?.read(applicationOffset + 4), header.count == applicationOffset + 4,
            header.starts(with: magic)
        else { return nil }
        let version = header[applicationOffset + 2]
        return header.suffix(4).reduce(0, { $0 << 8 | Int64($1) }) == applicationID(of: version) ? Int(version) : nil
    }

    /// Writes this build's format into the file itself, not only into its journal, so that ``check(_:)`` sees it.
    static func stamp(_ connection: SQLiteConnection) throws(SwarmError) {
        let stamp = applicationID(of: UInt8(DataFormat.current))
        guard try connection.query("PRAGMA application_id") != [[.integer(stamp)]] else { return }
        try connection.execute("PRAGMA application_id = \(stamp)")
        try connection.emptyJournal()
    }
}
