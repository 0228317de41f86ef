import Glibc

/// The kernel's limit on one user's inotify instances. Under cgroup v2, each container's shim takes one of root's.
package enum InotifyLimit {
    /// The kernel's own is 128.
    private static let wanted = 8192
    private static let path = "/proc/sys/fs/inotify/max_user_instances"

    /// A higher limit stays, and so does one that this process may not change.
    package static func raise() {
        if let limit = Int(SystemFile.text(path)), limit < wanted { SystemFile.write(String(wanted), to: path) }
    }

    /// Whether the calling user gets no further instance.
    static var isReached: Bool {
        let instance = inotify_init1(O_CLOEXEC)
        guard instance < 0 else {
            close(instance)
            return false
        }
        // A process without a free descriptor gets the same error, and cannot read the file either.
        return errno == EMFILE && !SystemFile.text(path).isEmpty
    }
}
