import CLinux
import Glibc
package import SwarmCore

/// Its calls block.
package enum DiskSync {
    /// Writes everything of the directory's file system to its disk.
    package static func sync(_ directory: String) throws(SwarmError) {
        let descriptor: Int32 = unsafe open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        defer { if descriptor >= 0 { close(descriptor) } }
        guard descriptor >= 0, clinux_sync_file_system(descriptor) == 0 else {
            throw SwarmError(errno: errno, "cannot write \(directory) to the disk")
        }
    }
}
