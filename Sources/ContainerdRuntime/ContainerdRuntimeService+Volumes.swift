import FoundationEssentials
import Glibc
import Logging
import Ports
import SwarmCore
import SwarmModel

/// Volumes of this node: directories, made on first use, that may be mounts of something else.
extension ContainerdRuntimeService {
    func volumeMount(
        _ name: String, isAnonymous: Bool = false, _ mount: Mount, _ target: String, lower: [String]
    ) async throws(SwarmError) -> ResolvedMount {
        let options = try Self.checkVolume(name, mount)
        let access = try ReadOnlyMount.options(for: mount)
        let isNew = !volumeExists(name)
        if isNew {
            let labels = isAnonymous ? [VolumeRecord.anonymousLabel: ""] : mount.volumeOptions?.labels ?? [:]
            let given = mount.volumeOptions?.driverConfig?.options ?? [:]
            try makeVolume(name, VolumeRecord(labels: labels, options: given), options)
        }
        let volume = try preparation(of: name)
        let data = volume.path
        let seed = mount.volumeOptions?.noCopy == true ? nil : try seed(at: target, lower: lower)
        let place = try await prepare(volume) { () throws(SwarmError) -> String in
            try volume.mount()
            // A subpath cannot exist in a new plain volume before that is seeded.
            let isBare = isNew && volume.options == nil
            if let seed { try volume.seed(isBare ? data : Self.subpath(mount, of: data), from: seed) }
            return try Self.subpath(mount, of: data)
        }
        var description = ContainerMount(
            type: "volume", name: name, source: data, destination: target, isWritable: access.isEmpty)
        if place != data { description.part = place }
        return ResolvedMount(
            specification: .init(
                destination: target, type: "bind", source: place, options: ["rbind"] + access),
            description: description)
    }

    private func preparation(of name: String) throws(SwarmError) -> VolumePreparation {
        VolumePreparation(
            name: name, path: volumeDirectory + "/" + name + "/_data", options: try storedOptions(of: name),
            logger: logger)
    }

    /// Runs `body` off this actor, for one container of the volume at a time.
    private nonisolated func prepare<Value: Sendable>(
        _ volume: VolumePreparation, _ body: @escaping @Sendable () throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        try await volumeTurns.pass(volume.name) { () throws(SwarmError) -> Value in try await BlockingWork.run(body) }
    }

    private func seed(at target: String, lower: [String]) throws(SwarmError) -> VolumePreparation.Seed {
        let trees = configuration.runDirectory + "/trees"
        try makeDirectory(trees)
        return VolumePreparation.Seed(
            layers: lower, overlayOptions: shortened("index=off,lowerdir=" + lower.joined(separator: ":")),
            mountPoint: "\(trees)/seed-\(UInt64.random(in: 0 ... .max))", target: target)
    }

    /// Does not access a mounted volume, whose server may be unreachable.
    func volumeExists(_ name: String) -> Bool {
        let data = volumeDirectory + "/" + name + "/_data"
        return MountTable.contains(data) || FileManager.default.fileExists(atPath: data)
    }

    /// Creates `_data` last, so that a crash cannot turn an NFS volume into a plain directory.
    func makeVolume(_ name: String, _ record: VolumeRecord, _ options: LocalVolumeOptions?) throws(SwarmError) {
        let directory = volumeDirectory + "/" + name
        try makeDirectory(directory)
        try write(record, to: directory + "/volume.json", isPrivate: options != nil)
        if let options {
            try write(options, to: optionsFile(of: name), isPrivate: true)
        } else {
            unsafe unlink(optionsFile(of: name))
        }
        try makeDirectory(directory + "/_data")
    }

    /// What a container has of a volume, looked at again: another one may have put a link in its place since.
    static func source(of mount: ContainerMount) throws(SwarmError) -> String {
        guard let part = mount.part else { return mount.source }
        guard realPath(part) == part else {
            throw SwarmError(.invalidArgument, "cannot access path \(part): it is gone or leads elsewhere")
        }
        return part
    }

    /// The part of a volume that `volume-subpath` names; it must be there, and no link may lead out of the volume.
    private static func subpath(_ mount: Mount, of data: String) throws(SwarmError) -> String {
        guard let part = mount.volumeOptions?.subpath, !part.isEmpty else { return data }
        guard !part.hasPrefix("/"), !part.split(separator: "/").contains("..") else {
            throw SwarmError(
                .invalidArgument,
                "invalid mount config for type \"volume\": subpath must be a relative path within the volume")
        }
        // runc follows links again when it mounts: what is resolved here has none left.
        guard let root = realPath(data), let place = realPath(data + "/" + part) else {
            throw SwarmError(.invalidArgument, "cannot access path \(data)/\(part): no such file or directory")
        }
        guard place == root || place.hasPrefix(root + "/") else {
            throw SwarmError(.invalidArgument, "path \(part) escapes from the volume")
        }
        return place
    }

    private static func realPath(_ path: String) -> String? {
        guard let resolved = unsafe realpath(path, nil) else { return nil }
        defer { unsafe free(resolved) }
        return unsafe String(cString: resolved)
    }

    private static func checkVolume(
        _ name: String, _ mount: Mount
    ) throws(SwarmError) -> LocalVolumeOptions? {
        try checkVolume(name, mount.volumeOptions?.driverConfig)
    }

    /// No file system takes more, and each volume is a directory.
    private static let nameBytesMax = 255

    /// Docker's rule, which also keeps `.`, `..` and `_data` from being taken for volumes.
    static func isVolumeName(_ name: String) -> Bool {
        func isAlphanumeric(_ byte: UInt8) -> Bool {
            (48...57).contains(byte) || (65...90).contains(byte) || (97...122).contains(byte)
        }
        return name.utf8.first.map(isAlphanumeric) == true
            && name.utf8.allSatisfy { isAlphanumeric($0) || [45, 46, 95].contains($0) }
    }

    /// - Throws: Docker's words for names, drivers and options that the local driver does not take.
    static func checkVolume(_ name: String, _ driver: Driver?) throws(SwarmError) -> LocalVolumeOptions? {
        guard isVolumeName(name) else {
            throw SwarmError(
                .invalidArgument,
                "create \(name): \"\(name)\" includes invalid characters for a local volume name, only "
                    + "\"[a-zA-Z0-9][a-zA-Z0-9_.-]\" are allowed")
        }
        guard name.utf8.count <= nameBytesMax else {
            throw SwarmError(.invalidArgument, "create \(name): a volume's name has at most \(nameBytesMax) characters")
        }
        if let driver = driver?.name, !driver.isEmpty, driver != "local" {
            throw SwarmError(
                .notFound, "create \(name): plugin \"\(driver)\" not found: only local volumes are here")
        }
        return try LocalVolumeOptions(driver?.options ?? [:], volume: name)
    }

    // MARK: Volumes that are mounts

    func optionsFile(of name: String) -> String { volumeDirectory + "/" + name + "/opts.json" }

    /// Mount options are private, because they may contain a password.
    private func write(_ value: some Encodable, to path: String, isPrivate: Bool) throws(SwarmError) {
        do {
            let bytes = try JSONEncoder().encode(value)
            if isPrivate { return try ProtectedRecord.write(bytes, to: path) }
            try bytes.write(to: URL(filePath: path), options: .atomic)
        } catch {
            throw SwarmError(.resourceExhausted, "cannot write \(path)", cause: "\(error)")
        }
    }

    private func isMountedVolume(_ name: String) -> Bool {
        Self.isVolumeName(name) && FileManager.default.fileExists(atPath: optionsFile(of: name))
    }

    /// Fails if the file is damaged: the container would otherwise write to the local disk instead of the share.
    private func storedOptions(of name: String) throws(SwarmError) -> LocalVolumeOptions? {
        guard isMountedVolume(name) else { return nil }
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

    /// A volume that is a mount of something else is one again, after a reboot or its last user's end.
    func remountVolume(_ name: String) async throws(SwarmError) {
        let volume = try preparation(of: name)
        guard volume.options != nil else { return }
        try await prepare(volume) { () throws(SwarmError) in try volume.mount() }
    }

    /// Unmounts those of a container's volumes that no other container has.
    func releaseVolumes(_ names: [String], of id: String) {
        let mounted = names.filter(isMountedVolume)
        guard !mounted.isEmpty else { return }
        let others = volumes(besidesThoseOf: id)
        for name in mounted where !others.contains(name) {
            MountTable.clear(volumeDirectory + "/" + name + "/_data")
        }
    }

    /// Includes containers that are being created: unmounting under one would send its writes to the local disk.
    private func volumes(besidesThoseOf id: String) -> Set<String> {
        Set(records.values.filter { $0.id != id }.flatMap { ($0.mounts ?? []).map(\.name) })
            .union(volumesOfUnmade.filter { $0.key != id }.values.joined())
    }

    /// Removes volumes, such as the anonymous ones of a container that goes, unless another container has them; but
    /// nothing through a mount.
    func removeVolumes(_ names: [String], of id: String = "") {
        let others = names.isEmpty ? [] : volumes(besidesThoseOf: id)
        for name in names where !others.contains(name) && MountTable.clear(volumeDirectory + "/" + name + "/_data") {
            // Absence is what is wanted.
            try? FileManager.default.removeItem(atPath: volumeDirectory + "/" + name)
        }
    }
}
