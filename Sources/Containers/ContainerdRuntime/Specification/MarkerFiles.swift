import Glibc

/// The files that Docker adds to every container: `/.dockerenv`, and `/etc/mtab` as a link to `/proc/mounts`.
enum MarkerFiles {
    /// Writes them to the upper directory of a new overlay, before it is mounted.
    static func write(toUpper path: String, lower: [String]) throws(FileError) {
        let upper = try OpenDirectory(path: path)
        close(try upper.openFile(FileName(".dockerenv"), O_WRONLY | O_CREAT, mode: 0o755))
        let etc = FileName("etc")
        let original = lower.lazy.compactMap { try? OpenDirectory(path: $0).status(of: etc) }.first
        // A directory in the upper layer would hide an /etc that is a symbolic link.
        guard original.map(\.isDirectory) ?? true else { return }
        let directory = try upper.makeDirectory(etc, mode: 0o755)
        if let original {
            try FileError.check(fchown(directory.descriptor, original.st_uid, original.st_gid), etc)
            try FileError.check(fchmod(directory.descriptor, original.st_mode & 0o7777), etc)
        }
        try FileError.check(unsafe symlinkat("/proc/mounts", directory.descriptor, "mtab"), FileName("mtab"))
    }
}
