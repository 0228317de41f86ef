import Glibc

/// The memory and the processes of one cgroup, by its path, under cgroup v1 or v2.
package struct ResourceGroup: Sendable {
    private static let maximumGroups: Int = 1000

    package let path: String
    private let mount: String
    private let isUnified: Bool

    package init(_ path: String, mount: String = "/sys/fs/cgroup") {
        (self.path, self.mount) = (path.hasPrefix("/") ? path : "/" + path, mount)
        isUnified = SystemFile.exists(mount + "/cgroup.controllers")
    }

    /// It and the groups above it. In a container, the root has limits too.
    var lineage: [ResourceGroup] {
        let parts: [Substring] = path.split(separator: "/")
        return (0...parts.count).map { ResourceGroup(parts.prefix($0).joined(separator: "/"), mount: mount) }
    }

    /// Whether the kernel has the controller, which some boards leave out.
    package func has(_ controller: String) -> Bool {
        guard isUnified else { return SystemFile.exists("\(mount)/\(controller)/cgroup.procs") }
        return SystemFile.text(mount + "/cgroup.controllers").split(separator: " ").contains(controller[...])
    }

    package func file(_ name: String, of controller: String) -> String {
        mount + (isUnified ? "" : "/" + controller) + path + "/" + name
    }

    private func memory(_ unified: String, _ legacy: String) -> String {
        SystemFile.text(file(isUnified ? unified : legacy, of: "memory"))
    }

    var memoryLimit: Int64? { SystemFile.number(in: memory("memory.max", "memory.limit_in_bytes")) }

    /// Without the page cache, which the kernel can drop.
    package var memoryUsed: Int64? {
        guard let all = SystemFile.number(in: memory("memory.current", "memory.usage_in_bytes")) else { return nil }
        let (table, prefix): (String, String) = (memory("memory.stat", "memory.stat"), isUnified ? "\n" : "\ntotal_")
        let cached = ["active_file ", "inactive_file ", "slab_reclaimable "]
            .compactMap { SystemFile.number(after: prefix + $0, in: table) }
        return max(cached.reduce(all, -), 0)
    }

    /// How many of its processes the kernel has killed for lack of memory. Nil if the group is gone.
    ///
    /// On cgroup v2, containerd's own event may come after the exit or not at all.
    package var memoryKills: Int64? {
        SystemFile.number(after: "oom_kill ", in: memory("memory.events", "memory.oom_control"))
    }

    /// cgroup v1 tells only whether the use has ever come near the limit.
    package var hasReachedMemoryLimit: Bool {
        let text: String = memory("memory.events", "memory.max_usage_in_bytes")
        if isUnified { return SystemFile.number(after: "\noom ", in: text) ?? 0 > 0 }
        guard let peak = SystemFile.number(in: text), let limit = memoryLimit else { return false }
        return peak >= limit - limit / 50
    }

    /// A shell command that saves what tells of kills, for a group that is about to be removed. It can be read as the
    /// root group of a mount at `directory`, which is a word of the shell.
    package func commandSavingKills(to directory: String) -> String {
        let names: [String] = isUnified ? ["events"] : ["oom_control", "max_usage_in_bytes", "limit_in_bytes"]
        let files =
            names.map { file("memory." + $0, of: "memory") } + (isUnified ? [mount + "/cgroup.controllers"] : [])
        let target: String = directory + (isUnified ? "" : "/memory")
        return "mkdir -p \(target) && cp \(files.map(Self.quoted).joined(separator: " ")) \(target)"
    }

    package func commandLimitingProcesses(to count: Int64) -> String {
        "echo \(count) >\(Self.quoted(file("pids.max", of: "pids")))"
    }

    private static func quoted(_ text: String) -> String { "'" + text.replacing("'", with: "'\\''") + "'" }

    /// Without those of the groups below it.
    package var processes: [Int32] {
        memory("cgroup.procs", "cgroup.procs").split(separator: "\n").compactMap { Int32($0) }
    }

    /// With those of the groups below it, which an init system or a nested engine makes.
    package var allProcesses: [Int32] {
        var (groups, index): ([ResourceGroup], Int) = ([self], 0)
        while index < groups.count {
            let group: ResourceGroup = groups[index]
            index += 1
            // A directory without subdirectories has two links.
            guard group.links > 2, groups.count < Self.maximumGroups else { continue }
            groups += SystemFile.names(in: group.file("", of: "memory")).lazy
                .map { ResourceGroup(group.path + "/" + $0, mount: mount) }.filter { $0.links > 0 }
                .prefix(Self.maximumGroups - groups.count)
        }
        return groups.flatMap(\.processes)
    }

    /// Zero if it is no directory.
    private var links: Int {
        var status = stat()
        return unsafe stat(file("", of: "memory"), &status) == 0 ? Int(status.st_nlink) : 0
    }

    package var hasReachedProcessLimit: Bool {
        SystemFile.number(after: "max ", in: SystemFile.text(file("pids.events", of: "pids"))) ?? 0 > 0
    }
}
