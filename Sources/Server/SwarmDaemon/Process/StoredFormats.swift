import ClusterSecurity
import FoundationEssentials
import Logging
import Persistence
import SwarmCore

/// The format versions of everything in the data directory.
///
/// swarmd checks them all before it writes anything. The readers of several files treat what they cannot decode as
/// damaged and delete it, so they must never see a newer release's data.
struct StoredFormats {
    /// Directories with one subdirectory per object, and the JSON records in each.
    private static let records = [
        ("containers", ["record.json"]), ("volumes", ["volume.json", "opts.json", "copy.json"]),
        ("plugin-volumes", ["volume.json"]), ("log-buffers", ["envelope.json", "checkpoint.json"]),
        ("task-logs", ["task.json"]),
    ]

    let dataDirectory: String

    /// Holds the version of the directory's layout, and of the files in it that have no room for their own.
    private var versionFile: String { dataDirectory + "/format-version" }

    /// Throws `failedPrecondition` for the first file that a newer release wrote. It only reads.
    func check() throws(SwarmError) {
        if let version = try directoryVersion() { try DataFormat.check(version, of: versionFile) }
        let swarm = StatePaths(directory: dataDirectory + "/swarm")
        try checkRecord(swarm.record)
        try IdentityStore(directory: swarm.certificates).checkFormat()
        try DatabaseFormat.check(swarm.log)
        try DatabaseFormat.check(swarm.agent)
        try checkRecord(dataDirectory + "/networks.json")
        for (directory, names) in Self.records {
            let parent = dataDirectory + "/" + directory
            for object in (try? FileManager.default.contentsOfDirectory(atPath: parent)) ?? [] {
                for name in names { try checkRecord("\(parent)/\(object)/\(name)") }
            }
        }
    }

    /// Records this build's format for the directory. A full disk must not keep swarmd from starting.
    func stamp(logger: Logger) {
        guard (try? directoryVersion()) != DataFormat.current else { return }
        do { try ProtectedFile.replace(versionFile, with: Array("\(DataFormat.current)\n".utf8)) } catch {
            logger.warning("cannot record the data format", metadata: ["error": "\(error)"])
        }
    }

    private func directoryVersion() throws(SwarmError) -> Int? {
        guard let bytes = FileManager.default.contents(atPath: versionFile) else { return nil }
        guard let version = Int(String(decoding: bytes, as: UTF8.self).filter { !$0.isWhitespace }) else {
            throw SwarmError(
                .failedPrecondition,
                "cannot read \(versionFile): it must hold one number. Restore it, or remove it if no newer release of "
                    + "swarmd has used this directory")
        }
        return version
    }

    /// A file holds one record or a list of them. A missing or damaged file is left to its reader.
    private func checkRecord(_ path: String) throws(SwarmError) {
        guard let bytes = FileManager.default.contents(atPath: path) else { return }
        let decoder = JSONDecoder()
        let headers =
            (try? [decoder.decode(FormatHeader.self, from: bytes)])
            ?? (try? decoder.decode([FormatHeader].self, from: bytes))
        if let version = headers?.compactMap(\.formatVersion).max() { try DataFormat.check(version, of: path) }
    }
}
