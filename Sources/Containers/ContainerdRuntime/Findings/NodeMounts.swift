import FoundationEssentials
import SwarmModel

/// Tells from the mount table which file system a path of the node lies on, so that a dead server blocks nothing.
struct NodeMounts: Sendable {
    struct Entry: Sendable, Equatable {
        var id: Int
        var parent: Int
        var point: String
        var type: String

        /// Whether other nodes may see the same files.
        var isServer: Bool {
            type.hasPrefix("fuse") || Mount.networkFileSystems.contains(type) || NodeMounts.sharedTypes.contains(type)
        }
        var holdsFiles: Bool { !NodeMounts.kernelTypes.contains(type) }
    }

    private static let sharedTypes: Set<String> = [
        "9p", "acfs", "afs", "autofs", "beegfs", "ceph", "coda", "cvfs", "gfs2", "glusterfs", "gpfs", "lustre", "ocfs2",
        "panfs", "prl_fs", "pvfs2", "vboxsf", "virtiofs", "vmhgfs", "wekafs",
    ]
    private static let kernelTypes: Set<String> = [
        "bpf", "cgroup", "cgroup2", "configfs", "debugfs", "devpts", "devtmpfs", "hugetlbfs", "mqueue", "nsfs", "proc",
        "securityfs", "sysfs", "tracefs",
    ]
    /// The kernel follows no more links in one path.
    private static let linksMax: Int = 40

    private let entries: [Entry]
    private let children: [Int: [Entry]]
    /// The mounts whose parents this process does not see.
    private let tops: [Entry]

    /// `text` has the format of proc_pid_mountinfo(5).
    init(_ text: String = TextFile.read("/proc/self/mountinfo") ?? "") {
        entries = text.split(separator: "\n").compactMap { line in
            let fields: [Substring] = line.utf8.split(separator: UInt8(ascii: " ")).map { Substring($0) }
            guard fields.count > 6, let id = Int(fields[0]), let parent = Int(fields[1]),
                let type = fields[6...].drop(while: { $0 != "-" }).dropFirst().first
            else { return nil }
            return Entry(id: id, parent: parent, point: Self.unescaped(fields[4]), type: String(type))
        }
        let known: Set<Int> = Set(entries.map(\.id))
        children = Dictionary(grouping: entries.filter { $0.id != $0.parent }, by: \.parent)
        tops = entries.filter { $0.id == $0.parent || !known.contains($0.parent) }
    }

    /// Returns the visible mount of a path that has no links.
    func mount(of path: String) -> Entry? {
        var found: Entry?
        var candidates: [Entry] = tops
        // Of two mounts with one parent, the one nearer to the root hides the other.
        while let next = candidates.filter({ $0.point == "/" || ContainerPath.isPath(path, in: $0.point) })
            .min(by: { $0.point.utf8.count < $1.point.utf8.count })
        {
            found = next
            candidates = children[next.id] ?? []
        }
        return found
    }

    /// Follows a path's links until it ends or reaches a server.
    func resolve(
        _ path: String, link: (String) -> String? = { try? FileManager.default.destinationOfSymbolicLink(atPath: $0) }
    ) -> String {
        var done: String = "/"
        var rest: [Substring] = path.split(separator: "/")
        var links: Int = 0
        while !rest.isEmpty {
            let next: String = ContainerPath.normalized(done + "/" + rest.removeFirst())
            guard mount(of: next)?.isServer != true, links < Self.linksMax, let target = link(next) else {
                done = next
                continue
            }
            links += 1
            rest = target.split(separator: "/") + rest
            if target.hasPrefix("/") { done = "/" }
        }
        return done
    }

    /// Whether a resolved path lies in one of the node's temporary folders, and not on a disk that is mounted there.
    func isTemporary(_ path: String) -> Bool {
        ["/tmp", "/var/tmp"].contains { ContainerPath.isPath(path, in: $0) && mount(of: path) == mount(of: $0) }
    }

    /// Returns the local disks that are mounted below a resolved path, as `/a/b` from there.
    func disks(below path: String) -> [String] {
        entries.filter { entry in
            entry.point.hasPrefix(path + "/") && !entry.isServer && entry.holdsFiles
                && !["tmpfs", "overlay"].contains(entry.type) && mount(of: entry.point) == entry
        }.map { String($0.point.dropFirst(path.count)) }
    }

    private static func unescaped(_ field: Substring) -> String {
        guard field.utf8.contains(UInt8(ascii: "\\")) else { return String(field) }
        return String(field).replacing("\\040", with: " ").replacing("\\011", with: "\t")
            .replacing("\\012", with: "\n").replacing("\\134", with: "\\")
    }
}
