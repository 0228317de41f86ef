import Glibc
import SwarmCore

/// Notices whether any process opens a file, also through a bind mount.
final class OpenWatch: Sendable {
    private let descriptor: Int32

    init(_ path: String) throws(SwarmError) {
        descriptor = inotify_init1(O_CLOEXEC)
        guard unsafe inotify_add_watch(descriptor, path, UInt32(IN_OPEN)) >= 0 else {
            throw SwarmError(.internal, "cannot watch \(path). Raise the node's fs.inotify limits")
        }
    }

    deinit { close(descriptor) }

    var wasOpened: Bool {
        var request = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        return unsafe poll(&request, 1, 0) > 0
    }
}
