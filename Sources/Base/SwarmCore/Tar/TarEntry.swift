/// One file of a tar archive, without its content.
package struct TarEntry: Sendable, Equatable {
    package enum Kind: UInt8, Sendable {
        case file = 0x30
        case hardLink = 0x31
        case symbolicLink = 0x32
        case folder = 0x35
    }

    /// Without a trailing slash.
    package var name: String
    package var kind: Kind
    package var mode: UInt32
    package var uid: Int64 = 0
    package var gid: Int64 = 0
    package var sizeBytes: Int64
    /// Seconds since 1970.
    package var modified: Int64 = 0
    /// Where a link points.
    package var target = ""

    package init(name: String, kind: Kind, mode: UInt32 = 0o644, sizeBytes: Int64 = 0) {
        (self.name, self.kind, self.mode, self.sizeBytes) = (name, kind, mode, sizeBytes)
    }

    /// This entry with paths that are relative to the archive's root. Throws if one of them leaves the archive.
    ///
    /// A symbolic link that is kept may point anywhere. Otherwise it becomes a hard link to the entry that it names.
    package func confined(keepingSymbolicLinks: Bool) throws(SwarmError) -> TarEntry {
        var entry = self
        entry.name = try Self.confined(name)
        if kind == .hardLink {
            entry.target = try Self.confined(target)
        } else if kind == .symbolicLink && !keepingSymbolicLinks {
            let folder = target.utf8.first == UInt8(ascii: "/") ? [] : entry.name.split(separator: "/").dropLast()
            entry.target = try Self.confined((folder + [target[...]]).joined(separator: "/"))
            entry.kind = .hardLink
        }
        return entry
    }

    /// The path without `.` and `..`. Throws if it leaves the archive.
    ///
    /// As in Docker, an absolute path starts at the archive's root, where `..` leads nowhere.
    package static func confined(_ path: String) throws(SwarmError) -> String {
        // By bytes, as the kernel does: a slash followed by a combining mark is one Character.
        let slash = UInt8(ascii: "/")
        guard !path.utf8.contains(0) else { throw outside(path) }
        var parts: [String] = []
        for part in path.utf8.split(separator: slash).map({ String(decoding: $0, as: UTF8.self) }) where part != "." {
            if part == ".." {
                guard parts.popLast() != nil || path.utf8.first == slash else { throw outside(path) }
            } else {
                parts.append(part)
            }
        }
        return parts.joined(separator: "/")
    }

    private static func outside(_ path: String) -> SwarmError {
        SwarmError(.invalidArgument, "the archive has an entry outside its root: \(path)")
    }
}
