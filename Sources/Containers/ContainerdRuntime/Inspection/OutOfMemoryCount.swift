/// Reads how many processes of a cgroup the kernel has killed for lack of memory.
///
/// On cgroup v2, containerd's own event may come after the exit or not at all.
enum OutOfMemoryCount {
    /// `group` is the path within the hierarchy. Returns 0 if the group is gone.
    static func read(group: String, mount: String = "/sys/fs/cgroup") -> Int {
        let text =
            TextFile.read("\(mount)\(group)/memory.events")
            ?? TextFile.read("\(mount)/memory\(group)/memory.oom_control") ?? ""
        let line = text.split(separator: "\n").first { $0.hasPrefix("oom_kill ") }
        return line.flatMap { Int($0.dropFirst("oom_kill ".count)) } ?? 0
    }
}
