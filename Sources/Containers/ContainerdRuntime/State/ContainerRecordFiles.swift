import FoundationEssentials
import Glibc
import HostSystem
import Logging
import SwarmCore

/// Stores each container's record in two files: one on disk, and one on a tmpfs for what must not reach a disk.
struct ContainerRecordFiles: Sendable {
    let configuration: RuntimeConfiguration
    let logger: Logger

    var privateDirectory: String { configuration.runDirectory + "/private" }
    func privateDirectory(of id: String) -> String { privateDirectory + "/" + id }
    private func privateFile(of id: String) -> String { privateDirectory(of: id) + "/record.json" }
    /// A copy of the file on disk, so that damage to that one does not cost a running container.
    private func backupFile(of id: String) -> String { privateDirectory(of: id) + "/backup.json" }
    func file(of id: String) -> String { configuration.dataDirectory + "/containers/\(id)/record.json" }

    func create(_ record: ContainerRecord) throws(SwarmError) {
        try stage(record)
        try commit(record)
    }

    /// Writes both files on another thread. The task's value is its failure.
    func startStaging(_ record: ContainerRecord) -> Task<SwarmError?, Never> {
        Task {
            do throws(SwarmError) {
                try await BlockingWork.run { () throws(SwarmError) in try stage(record) }
                return nil
            } catch { return error }
        }
    }

    /// Gives the staged file on disk its name, which marks the container as complete.
    func commit(_ record: ContainerRecord) throws(SwarmError) {
        let id = record.id
        guard unsafe rename(file(of: id) + ".staged", file(of: id)) == 0 else {
            throw SwarmError(.resourceExhausted, "cannot write \(file(of: id)): \(SystemError(errno))")
        }
        newVolumes(of: id).forget(record.anonymousVolumes)
        // A task's container never starts again after a reboot.
        if record.standalone != nil { try DiskSync.name(of: file(of: id)) }
    }

    func newVolumes(of id: String) -> NewVolumes {
        NewVolumes(directory: configuration.dataDirectory + "/containers/" + id)
    }

    private func stage(_ record: ContainerRecord) throws(SwarmError) {
        try Directory.make(privateDirectory(of: record.id))
        try record.writePrivate(to: privateFile(of: record.id))
        try record.write(to: backupFile(of: record.id))
        try record.write(to: file(of: record.id) + ".staged")
    }

    func save(_ record: ContainerRecord) throws(SwarmError) {
        try record.write(to: file(of: record.id))
        // What changes in a task's record, adoption finds out again.
        guard record.standalone != nil else { return }
        try? Directory.make(privateDirectory(of: record.id))
        try? record.write(to: backupFile(of: record.id))
    }

    /// Mounts a tmpfs, because the run directory may be on a disk. The mount of an earlier daemon is kept.
    func preparePrivateDirectory() throws(SwarmError) {
        try Directory.make(privateDirectory)
        // A mount is another device than what it is mounted on.
        if FileIdentity(privateDirectory)?.device == FileIdentity(configuration.runDirectory)?.device {
            let flags = UInt(MS_NOSUID | MS_NODEV | MS_NOEXEC)
            guard unsafe mount("tmpfs", privateDirectory, "tmpfs", flags, "mode=0700") == 0 else {
                throw SwarmError(.internal, "cannot mount a tmpfs on \(privateDirectory): \(SystemError(errno))")
            }
        }
        guard unsafe chmod(privateDirectory, 0o700) == 0 else {
            throw SwarmError(.internal, "cannot set the mode of \(privateDirectory): \(SystemError(errno))")
        }
    }

    func removePrivateDirectory() {
        MountTable.clear(privateDirectory)
        // Absence is what is wanted.
        try? FileManager.default.removeItem(atPath: privateDirectory)
    }

    /// A container's record, from both of its files. Nil only if there is none: the container was never completed.
    func read(of id: String) throws(SwarmError) -> ContainerRecord? {
        if unsafe access(file(of: id), F_OK) != 0, errno == ENOENT || errno == ENOTDIR { return nil }
        guard var record = ContainerRecord.read(file(of: id), private: privateFile(of: id)) ?? restore(id) else {
            throw SwarmError(
                .failedPrecondition,
                "cannot read \(file(of: id)): restore the file, or delete it to have the container killed and removed, "
                    + "and restart swarmd")
        }
        newVolumes(of: id).forget(record.anonymousVolumes)
        for name in record.coveringVolumes {
            logger.warning(
                "an anonymous volume covers another mount of this container and will be kept; copy its data over",
                metadata: ["container.id": "\(id)", "volume": "\(name)"])
            record.anonymousVolumes.removeAll { $0 == name }
        }
        // A reboot has emptied the tmpfs. A standalone container starts without these files too.
        if record.standalone != nil, !FileManager.default.fileExists(atPath: privateFile(of: id)) {
            try? create(record)
        }
        return record
    }

    private func restore(_ id: String) -> ContainerRecord? {
        guard let record = ContainerRecord.read(backupFile(of: id), private: privateFile(of: id)) else { return nil }
        logger.warning("cannot read a container's record; using its backup", metadata: ["container.id": "\(id)"])
        // If this fails, the next daemon uses the backup again.
        try? save(record)
        return record
    }
}
