import SwarmCore

#if canImport(Glibc)
    import Glibc
#endif

/// `--cidfile`: a file for a container's identifier. It is there before the container, so that nobody else takes its
/// name, and gone again when there is none.
struct IdentifierNote {
    private let path: String
    private let descriptor: CInt

    /// - Returns: nil when none is asked for.
    init?(_ path: String?) throws(SwarmError) {
        guard let path, !path.isEmpty else { return nil }
        self.path = path
        descriptor = unsafe Glibc.open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o666)
        guard descriptor < 0 else { return }
        guard errno != EEXIST else {
            throw SwarmError(
                .conflict,
                "container ID file found, make sure the other container isn't running or delete \(path)")
        }
        throw SwarmError(
            .unknown, "failed to create the container ID file: open \(path): \(LocalFile.reason(errno))")
    }

    func write(_ id: String) throws(SwarmError) {
        try LocalFile.write(Array(id.utf8), to: descriptor, path)
        close(descriptor)
    }

    func discard() {
        close(descriptor)
        unsafe unlink(path)
    }
}
