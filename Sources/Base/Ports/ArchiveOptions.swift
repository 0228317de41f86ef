/// How an archive is unpacked in a container.
package struct ArchiveOptions: Sendable {
    /// A directory does not give way to a file, nor a file to a directory.
    package var keepsKinds: Bool
    /// If the container names a user, the files are that user's, whatever the archive says.
    package var isOwnedByUser: Bool
    /// A read-only destination is refused, even if the entries would land on a writable mount below it.
    package var needsWritableDestination: Bool

    package init(keepsKinds: Bool = false, isOwnedByUser: Bool = false, needsWritableDestination: Bool = false) {
        (self.keepsKinds, self.isOwnedByUser) = (keepsKinds, isOwnedByUser)
        self.needsWritableDestination = needsWritableDestination
    }
}
