/// The user namespace of this process.
package enum UserNamespace {
    /// Whether it is not the machine's first, as in an unprivileged LXC container. Root has fewer rights there.
    package static let isNested: Bool = {
        let map = SystemFile.text("/proc/self/uid_map").split(whereSeparator: \.isWhitespace)
        return !map.isEmpty && map != ["0", "0", "4294967295"]
    }()
}
