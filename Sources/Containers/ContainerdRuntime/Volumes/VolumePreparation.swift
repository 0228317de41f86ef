import Glibc
import Logging
import SwarmCore

/// The steps before a container can use a volume. They may block: a server can be slow, and an image large.
struct VolumePreparation: Sendable {
    /// The image directory that an empty volume is filled from.
    struct Seed: Sendable {
        /// The image's layers, topmost first.
        var layers: [String]
        /// The mount options that merge the layers.
        var overlayOptions: String
        /// A path that does not exist yet, for that mount.
        var mountPoint: String
        var target: String
    }

    var name: String
    /// The volume's `_data` directory.
    var path: String
    var options: LocalVolumeOptions?
    var isFromPlugin = false
    var logger: Logger

    /// Whether a server may refuse what root asks for.
    private var isRemote: Bool { options != nil || isFromPlugin }

    func mount() throws(SwarmError) { try options?.mount(on: path) }

    var identity: String {
        let host = TextFile.read("/proc/sys/kernel/hostname") ?? ""
        return String(ContentWriter.digest(of: Array((host + path).utf8)).suffix(16))
    }

    /// Creates and seeds what the seed's target is in this volume or folder, which is mounted at `mountPoint`.
    func seedSubdirectory(from seed: Seed, in mountPoint: String) throws(SwarmError) {
        let parts = seed.target.dropFirst(mountPoint.count).split(separator: "/")
        // A host's folder may lie on a server too.
        let metadata = MetadataCopy(isBestEffort: true)
        do throws(FileError) {
            let maker = SubdirectorySeeder(mount: try OpenDirectory(path: path), metadata: metadata)
            let directory = try maker.open(parts.map { FileName(String($0)) }) { count throws(FileError) in
                var upper = seed
                upper.target = mountPoint + "/" + parts.prefix(count).joined(separator: "/")
                return try Self.open(upper)
            }
            guard let directory else { return }
            try VolumeSeeder(volume: directory, identity: identity, metadata: metadata)
                .seed { () throws(FileError) -> OpenDirectory? in try Self.open(seed) }
        } catch {
            guard [EROFS, EACCES, EPERM].contains(error.number) else {
                throw SwarmError(
                    error.number == ENOSPC ? .resourceExhausted : .failedPrecondition,
                    "failed to copy \(seed.target) from the image into \(name): \(error)")
            }
            logger.info(
                "did not copy the image's files into a mount: root cannot write to it",
                metadata: ["source": "\(name)", "error": "\(error)"])
        }
    }

    /// Seeds `directory`, which is the volume or a subpath of it, if it is empty.
    func seed(_ directory: String, from seed: Seed) throws(SwarmError) {
        do throws(FileError) {
            let seeder = VolumeSeeder(
                volume: try OpenDirectory(path: directory), identity: identity,
                metadata: MetadataCopy(isBestEffort: isRemote))
            try seeder.seed { () throws(FileError) -> OpenDirectory? in try Self.open(seed) }
        } catch {
            guard isRemote, [EROFS, EACCES].contains(error.number) else {
                throw SwarmError(
                    error.number == ENOSPC ? .resourceExhausted : .failedPrecondition,
                    "failed to copy \(seed.target) from the image into volume \(name): \(error); "
                        + "correct this, or mount the volume with the nocopy option")
            }
            logger.info(
                "did not copy the image's files into a volume: root cannot write to it",
                metadata: ["volume": "\(name)", "error": "\(error)"])
        }
    }

    /// Opens the target as the container would see it, with deleted files gone and symbolic links resolved.
    static func open(_ seed: Seed) throws(FileError) -> OpenDirectory? {
        guard let top = seed.layers.first else { return nil }
        let root = seed.layers.count == 1 ? try OpenDirectory(path: top) : try openOverlay(seed)
        do throws(FileError) {
            return try root.directory(inRoot: FileName(seed.target))
        } catch {
            guard [ENOENT, ENOTDIR].contains(error.number) else { throw error }
            return nil
        }
    }

    /// The mount is detached at once, and lasts as long as a descriptor refers to it.
    private static func openOverlay(_ seed: Seed) throws(FileError) -> OpenDirectory {
        let (place, name) = (seed.mountPoint, FileName(seed.mountPoint))
        try FileError.check(unsafe mkdir(place, 0o700), name)
        defer { unsafe rmdir(place) }
        try FileError.check(unsafe Glibc.mount("overlay", place, "overlay", UInt(MS_RDONLY), seed.overlayOptions), name)
        defer { unsafe umount2(place, Int32(MNT_DETACH)) }
        return try OpenDirectory(path: place)
    }
}
