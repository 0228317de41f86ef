import FoundationEssentials
import Glibc
package import SwarmCore

/// One swarm's scheduled backups in a directory. Files of other swarms and files with other names are left alone.
package struct BackupDirectory: Sendable {
    private static let suffix = ".backup"
    /// What `ProtectedFile` appends to the name of a file that it is still writing.
    private static let draftSuffix = ".new"

    private let path: String
    private let prefix: String

    package init(path: String, clusterID: String) { (self.path, prefix) = (path, "swarm-\(clusterID)-") }

    /// The times of the backups, oldest first. A directory that cannot be listed has none.
    package var times: [Timestamp] { names.compactMap { time(of: $0, suffix: Self.suffix) }.sorted() }

    /// Writes a backup, reads it back, and returns its path. A file that does not read back intact is removed.
    package func add(_ file: [UInt8], takenAt time: Timestamp) throws(SwarmError) -> String {
        do {
            try FileManager.default.createDirectory(
                atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        } catch { throw SwarmError(.internal, "cannot create the backup directory \(path)", cause: "\(error)") }
        let target = path + "/" + name(of: time)
        try ProtectedFile.replace(target, with: file)
        guard (try? RegularFile.read(target, upTo: file.count)) == file else {
            unsafe unlink(target)
            throw SwarmError(.internal, "\(target) did not read back as it was written. Check the disk")
        }
        return target
    }

    /// Removes all but `keep` backups, and drafts that a crash left. The backup of `latest` always stays.
    package func prune(keeping keep: Int, latest: Timestamp) throws(SwarmError) {
        let others = times.filter { $0.seconds != latest.seconds }
        // Backups dated after the latest one were written before the clock was set back, so they are the oldest.
        let oldestFirst = others.filter { $0 > latest } + others.filter { $0 < latest }
        let drafts = names.filter { time(of: $0, suffix: Self.suffix + Self.draftSuffix).map { $0 < latest } == true }
        for name in oldestFirst.dropLast(max(keep - 1, 0)).map(name(of:)) + drafts {
            guard unsafe unlink(path + "/" + name) != 0, errno != ENOENT else { continue }
            let reason = unsafe String(cString: strerror(errno))
            throw SwarmError(.internal, "cannot remove the old backup \(path)/\(name)", cause: reason)
        }
    }

    private var names: [String] { (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? [] }

    /// `swarm-ID-20260102T030405Z.backup`: some file systems and copy tools reject colons.
    private func name(of time: Timestamp) -> String {
        prefix + time.description.prefix(19).filter { $0 != "-" && $0 != ":" } + "Z" + Self.suffix
    }

    private func time(of name: String, suffix: String) -> Timestamp? {
        guard name.hasPrefix(prefix), name.hasSuffix(suffix) else { return nil }
        var text = Array(name.dropFirst(prefix.count).dropLast(suffix.count))
        guard text.count == 16 else { return nil }
        for (offset, separator) in [(13, ":"), (11, ":"), (6, "-"), (4, "-")] as [(Int, Character)] {
            text.insert(separator, at: offset)
        }
        return Timestamp(String(text))
    }
}
