import HostSystem
import SwarmCore

/// Names the time since the node's last boot. What was written in it can be read back, even if it was never synced.
///
/// The kernel's own ID is not enough, because a node can share its kernel, and lose its disk without it.
struct BootIdentity: Sendable {
    let runDirectory: String

    private var path: String { runDirectory + "/boot" }
    private var kernel: String { SystemFile.text("/proc/sys/kernel/random/boot_id") }

    var text: String { kernel + " " + SystemFile.text(path) }

    /// Keeps the identity that an earlier daemon of this boot has chosen.
    func establish() throws(SwarmError) {
        guard SystemFile.text(path).isEmpty else { return }
        try InPlaceFile.write(Identifier.hexadecimal(.random(in: 0 ... .max)), to: path, syncs: false)
    }
}

extension ContainerdRuntimeService {
    nonisolated var bootIdentity: BootIdentity { BootIdentity(runDirectory: configuration.runDirectory) }
    /// See ``BootIdentity``.
    package nonisolated var boot: String { bootIdentity.text }
}
