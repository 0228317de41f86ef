/// The memory that a node's containers can have: the machine's, or less under a cgroup's limit.
package struct NodeMemory: Sendable {
    package struct Reading: Sendable {
        package var total: Int64
        package var available: Int64
        var freeSwap: Int64 = 0
        package var totalSwap: Int64 = 0
        /// The cgroup whose limit is `total`. Nil for the machine.
        package var limitedGroup: ResourceGroup?

        /// With less available, the node is under pressure.
        package var lowMark: Int64 { min(total / 10, 256 << 20) }
        /// What a build may take.
        package var spare: Int64 { max(available - lowMark, 64 << 20) }
        /// The code of running programs counts as available, so a machine stalls before that reaches zero.
        package var mayStall: Bool { available + freeSwap < 2 * lowMark }
    }

    private let groups: [ResourceGroup]
    private let root: String

    /// `root` is the directory that has `proc`.
    package init(cgroupParent: String, root: String = "") {
        (groups, self.root) = (ResourceGroup(cgroupParent, mount: root + "/sys/fs/cgroup").lineage, root)
    }

    package func read() -> Reading? {
        let table: String = SystemFile.text(root + "/proc/meminfo")
        func bytes(_ key: String) -> Int64? { SystemFile.number(after: key, in: table).map { $0 << 10 } }
        guard let total = bytes("MemTotal:"), let available = bytes("MemAvailable:") else { return nil }
        var reading = Reading(total: total, available: available, freeSwap: bytes("SwapFree:") ?? 0)
        reading.available = min(available + ZFSCache.reclaimableBytes(of: total, root: root), total)
        reading.totalSwap = bytes("SwapTotal:") ?? 0
        for group in groups {
            guard let limit = group.memoryLimit, limit < total, let used = group.memoryUsed else { continue }
            if limit < reading.total { (reading.total, reading.limitedGroup) = (limit, group) }
            reading.available = min(reading.available, max(limit - used, 0))
        }
        return reading
    }

    /// The kernel's kills for lack of memory since the boot, those at a container's own limit included.
    package static var kills: Int64 { SystemFile.number(after: "oom_kill ", in: SystemFile.text("/proc/vmstat")) ?? 0 }

    /// Grows while the whole machine is short, and not while a container is at its own limit.
    package static var scannedPages: Int64 {
        SystemFile.number(after: "pgscan_kswapd ", in: SystemFile.text("/proc/vmstat")) ?? 0
    }

    /// For how long since the boot some process has waited for memory. Nil on a kernel that does not tell.
    package static var stalledTime: Duration? {
        let some: Substring = SystemFile.text("/proc/pressure/memory").split(separator: "\n").first ?? ""
        return SystemFile.number(after: "total=", in: String(some)).map { .microseconds($0) }
    }
}
