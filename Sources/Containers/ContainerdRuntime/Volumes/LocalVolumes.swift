import FoundationEssentials
import Glibc
import Logging
import Ports
import SwarmCore

/// What is remembered of a volume beside its directory.
struct VolumeRecord: Codable, Sendable {
    var labels: [String: String]
    /// As they were given; what the driver makes of them is in a file of its own.
    var options: [String: String]

    /// Docker's label of volumes that nobody named, which go with their container.
    static let anonymousLabel = "com.docker.volume.anonymous"
}

/// The volumes of the local driver: one directory each, whose `_data` may be a mount of something else.
struct LocalVolumes: Sendable {
    let directory: String
    let logger: Logger

    private func dataPath(of name: String) -> String { directory + "/" + name + "/_data" }

    func all() -> [VolumeInfo] {
        ((try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []).compactMap(info)
    }

    func unmount(_ name: String) { MountTable.clear(dataPath(of: name)) }

    /// Removes nothing if the volume cannot be unmounted, because that would delete the files of a share.
    func remove(_ name: String) {
        guard MountTable.clear(dataPath(of: name)) else { return }
        VolumeCopies(volumes: self).noteRemoval(of: name)
        try? FileManager.default.removeItem(atPath: directory + "/" + name)
    }

    /// Does not access a mounted volume, whose server may be unreachable.
    func exists(_ name: String) -> Bool {
        let data = dataPath(of: name)
        return MountTable.contains(data) || FileManager.default.fileExists(atPath: data)
    }

    /// Creates `_data` last, so that a crash cannot turn an NFS volume into a plain directory.
    func make(_ name: String, _ record: VolumeRecord, _ options: LocalVolumeOptions?) throws(SwarmError) {
        let directory = self.directory + "/" + name
        try Directory.make(directory)
        try ContainerRecord.write(record, to: directory + "/volume.json", isPrivate: options != nil)
        if let options {
            // Mount options are private, because they may contain a password.
            try ContainerRecord.write(options, to: optionsFile(of: name), isPrivate: true)
        } else {
            unsafe unlink(optionsFile(of: name))
        }
        try Directory.make(directory + "/_data")
    }

    func info(_ name: String) -> VolumeInfo? {
        guard Self.isValidName(name), exists(name) else { return nil }
        let directory = self.directory + "/" + name
        var status = stat()
        let made = unsafe stat(directory, &status) == 0 ? Int64(status.st_mtim.tv_sec) : 0
        let record = FileManager.default.contents(atPath: directory + "/volume.json").flatMap {
            try? JSONDecoder().decode(VolumeRecord.self, from: $0)
        }
        var info = VolumeInfo(
            name: name, driver: "local", mountpoint: directory + "/_data",
            createdAt: Timestamp(nanoseconds: made.multipliedReportingOverflow(by: 1_000_000_000).partialValue),
            labels: record?.labels ?? [:], options: record?.options ?? [:])
        if info.labels[VolumeRecord.anonymousLabel] != nil {
            let copies = VolumeCopies(volumes: self)
            info.belongsToSlot = copies.hasMarker(name) || copies.left.contains(name)
        }
        return info
    }

    /// Adds the labels that a plain volume lacks.
    func addLabels(_ labels: [String: String], to name: String) throws(SwarmError) {
        guard let known = info(name), !isMount(name) else { return }
        let record = VolumeRecord(labels: labels.merging(known.labels) { $1 }, options: known.options)
        try ContainerRecord.write(record, to: directory + "/" + name + "/volume.json", isPrivate: false)
    }

    func preparation(of name: String) throws(SwarmError) -> VolumePreparation {
        VolumePreparation(
            name: name, path: dataPath(of: name), options: try storedOptions(of: name),
            logger: logger)
    }

    /// No file system takes more, and each volume is a directory.
    private static let nameBytesMax = 255

    /// Docker's rule, which also keeps `.`, `..` and `_data` from being taken for volumes.
    static func isValidName(_ name: String) -> Bool {
        name.utf8.first?.isAlphanumeric == true && name.isAlphanumeric(or: "_.-")
    }

    /// Throws Docker's message for an invalid name.
    static func checkName(_ name: String) throws(SwarmError) {
        guard isValidName(name) else {
            throw SwarmError(
                .invalidArgument,
                "create \(name): \"\(name)\" includes invalid characters for a local volume name, only "
                    + "\"[a-zA-Z0-9][a-zA-Z0-9_.-]\" are allowed")
        }
        guard name.utf8.count <= nameBytesMax else {
            throw SwarmError(.invalidArgument, "create \(name): a volume's name has at most \(nameBytesMax) characters")
        }
    }

    private func optionsFile(of name: String) -> String { directory + "/" + name + "/opts.json" }

    func isMount(_ name: String) -> Bool {
        Self.isValidName(name) && FileManager.default.fileExists(atPath: optionsFile(of: name))
    }

    /// Fails if the file is damaged: the container would otherwise write to the local disk instead of the share.
    private func storedOptions(of name: String) throws(SwarmError) -> LocalVolumeOptions? {
        guard isMount(name) else { return nil }
        let path = optionsFile(of: name)
        guard let bytes = FileManager.default.contents(atPath: path),
            let options = try? JSONDecoder().decode(LocalVolumeOptions.self, from: bytes)
        else {
            throw SwarmError(
                .failedPrecondition,
                "failed to read the options of volume \(name) from \(path): remove the volume and create it again")
        }
        return options
    }
}
