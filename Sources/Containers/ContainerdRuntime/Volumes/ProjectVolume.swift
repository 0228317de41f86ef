import Glibc
import SwarmCore
import SwarmModel

/// Prepares a volume that stands for a path in a project's folder. Like that path, it gets no files of the image.
struct ProjectVolume: Sendable {
    let mount: Mount
    let archive: TaskArchive?
    /// The container's user.
    let user: TreeWriter.Owner

    /// `image` leads to the image's directory at the mount's target.
    func prepare(_ volume: VolumePreparation, image: VolumePreparation.Seed) throws(SwarmError) {
        do throws(FileError) {
            let folder = try OpenDirectory(path: volume.path)
            if let archive {
                try VolumeSeeder(volume: folder, identity: volume.identity, metadata: MetadataCopy(isBestEffort: false))
                    .seed { () throws(FileError) -> OpenDirectory? in
                        try OpenDirectory(path: archive.isFolder ? archive.path : archive.directory)
                    }
            }
            try makeSubfolder(in: folder)
            if mount.readOnly != true, mount.volumeOptions?.subpath == nil { try handOver(folder, image: image) }
        } catch {
            throw SwarmError(
                error.number == ENOSPC ? .resourceExhausted : .failedPrecondition,
                "failed to prepare volume \(volume.name) for \(mount.mountPoint): \(error)")
        }
    }

    /// A new folder gets the owner and the mode of the one around it.
    private func makeSubfolder(in root: OpenDirectory) throws(FileError) {
        var folder = root
        for name in ContainerTree.parts(of: mount.projectSubfolder ?? "").map({ FileName($0) }) {
            guard name != FileName("..") else { return }
            if try folder.status(of: name) == nil {
                let made = try folder.makeDirectory(name)
                try MetadataCopy(isBestEffort: false).copy(from: folder.descriptor, to: made.descriptor, name: name)
            }
            guard try folder.status(of: name)?.isDirectory == true else { return }
            folder = try folder.directory(name)
        }
    }

    /// Gives an empty folder of root to whoever will write there: the container's user, or else the image's owner.
    private func handOver(_ folder: OpenDirectory, image: VolumePreparation.Seed) throws(FileError) {
        var status = stat()
        try FileError.check(unsafe fstat(folder.descriptor, &status), folder.name)
        guard status.st_uid == 0, try folder.names(limit: 1).isEmpty else { return }
        if user.uid != 0 {
            try FileError.check(fchown(folder.descriptor, user.uid, user.gid), folder.name)
        } else if let original = try VolumePreparation.open(image) {
            try MetadataCopy(isBestEffort: false).copy(
                from: original.descriptor, to: folder.descriptor, name: folder.name)
        }
    }
}
