/// Reads one container's cgroup files, under cgroup v1, v2, or both side by side.
struct ControlGroupFiles {
    private struct Directory {
        var path: String
        var isUnified: Bool

        subscript(name: String) -> KernelText? { KernelText(path: path + name) }
    }

    /// Version 1 writes "no limit" as the largest multiple of the page size.
    private static let unlimitedMemory: UInt64 = 1 << 62

    private let accounting, cpu, memory, pids, disks: Directory
    private let root: String
    private var processDisks = ProcessDiskCounter()

    /// `membership` is /proc/PID/cgroup. Nil unless the process is in the container's group or below it.
    init?(membership: KernelText, containerID: String, root: String) {
        self.root = root
        let mount = root + "/sys/fs/cgroup"
        var paths: [Substring: String] = [:]
        for line in membership.lines {
            let fields = KernelText.string(line).split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3 else { continue }
            // A container that runs systemd moves its first process further down.
            let parts = fields[2].split(separator: "/")
            guard let last = parts.firstIndex(of: containerID[...]) else { continue }
            let path = parts[...last].joined(separator: "/")
            for controller in fields[1].split(separator: ",", omittingEmptySubsequences: false) {
                paths[controller] = path
            }
        }
        guard let anyPath = paths[""] ?? paths.values.first else { return nil }
        let unified = paths.keys.contains { !$0.isEmpty } ? mount + "/unified" : mount
        func directory(_ controller: Substring) -> Directory {
            paths[controller].map { Directory(path: "\(mount)/\(controller)/\($0)/", isUnified: false) }
                ?? Directory(path: "\(unified)/\(anyPath)/", isUnified: true)
        }
        (accounting, cpu, memory) = (directory("cpuacct"), directory("cpu"), directory("memory"))
        (pids, disks) = (directory("pids"), directory("blkio"))
    }

    /// Returns false if the group is gone.
    mutating func fill(_ usage: inout ContainerUsage, withDetails: Bool) -> Bool {
        var details = ContainerDetails()
        if accounting.isUnified {
            guard let times = accounting["cpu.stat"] else { return false }
            usage.cpuNanoseconds = (times["usage_usec "] ?? 0) &* 1000
            details.userNanoseconds = (times["user_usec "] ?? 0) &* 1000
            details.systemNanoseconds = (times["system_usec "] ?? 0) &* 1000
        } else {
            guard let total = accounting["cpuacct.usage"]?.number else { return false }
            usage.cpuNanoseconds = total
            let ticks = withDetails ? accounting["cpuacct.stat"] : nil
            details.userNanoseconds = (ticks?["user "] ?? 0) &* KernelText.nanosecondsPerTick
            details.systemNanoseconds = (ticks?["system "] ?? 0) &* KernelText.nanosecondsPerTick
        }
        usage.memory = memoryUsage()
        usage.workingSetBytes = usage.memory.workingSet
        let limit = memory[memory.isUnified ? "memory.max" : "memory.limit_in_bytes"]?.number
        usage.memoryLimitBytes = limit.flatMap { $0 < Self.unlimitedMemory ? $0 : nil }
        guard withDetails else { return true }
        details.throttling = throttling()
        details.outOfMemoryKills = memory[memory.isUnified ? "memory.events" : "memory.oom_control"]?["oom_kill "] ?? 0
        details.threads = pids["pids.current"]?.number ?? 0
        details.disks = disks.isUnified ? unifiedDisks() : legacyDisks()
        if details.disks.isEmpty, !disks.isUnified {
            processDisks.update(processes: disks["cgroup.procs"], root: root)
            details.processDisks = processDisks
        }
        usage.details = details
        return true
    }

    private func memoryUsage() -> MemoryUsage {
        guard let table = memory["memory.stat"] else { return MemoryUsage() }
        guard memory.isUnified else {
            return MemoryUsage(
                usage: memory["memory.usage_in_bytes"]?.number ?? 0, anonymous: table["total_rss "] ?? 0,
                cache: table["total_cache "] ?? 0, inactiveFile: table["total_inactive_file "] ?? 0)
        }
        return MemoryUsage(
            usage: memory["memory.current"]?.number ?? 0, anonymous: table["anon "] ?? 0, cache: table["file "] ?? 0,
            inactiveFile: table["inactive_file "] ?? 0)
    }

    /// Nil without a CPU limit.
    private func throttling() -> ContainerDetails.Throttling? {
        guard let limit = cpu[cpu.isUnified ? "cpu.max" : "cpu.cfs_quota_us"], let quota = limit.number,
            let table = cpu["cpu.stat"]
        else { return nil }
        let period = cpu.isUnified ? limit.lines.flatMap(KernelText.numbers).last : cpu["cpu.cfs_period_us"]?.number
        let throttled = cpu.isUnified ? table["throttled_usec "].map { $0 &* 1000 } : table["throttled_time "]
        return ContainerDetails.Throttling(
            quotaMicroseconds: quota, periodMicroseconds: period ?? 0, periods: table["nr_periods "] ?? 0,
            throttledPeriods: table["nr_throttled "] ?? 0, throttledNanoseconds: throttled ?? 0)
    }

    /// Lines such as `8:0 rbytes=4096 wbytes=0 rios=1 wios=0 dbytes=0 dios=0`. A device without I/O has no fields.
    private func unifiedDisks() -> [DiskUsage] {
        (disks["io.stat"]?.lines ?? []).compactMap { line in
            guard let start = line.firstRange(of: " rbytes=".utf8)?.lowerBound else { return nil }
            // Older kernels put devices without fields on the line of the next one.
            let (device, fields) = (KernelText.numbers(line[..<start]).suffix(2), KernelText.numbers(line[start...]))
            guard device.count == 2, fields.count >= 4, let major = device.first, let minor = device.last else {
                return nil
            }
            return DiskUsage(
                device: DeviceNumber(major: major, minor: minor), reads: fields[2], writes: fields[3],
                readBytes: fields[0], writtenBytes: fields[1])
        }
    }

    private func legacyDisks() -> [DiskUsage] {
        var found: [DiskUsage] = []
        func read(_ file: String, _ store: (inout DiskUsage, _ isRead: Bool, UInt64) -> Void) {
            // Lines such as `8:0 Read 4096`.
            for line in disks[file]?.lines ?? [] {
                guard let space = line.firstIndex(of: UInt8(ascii: " ")) else { continue }
                let isRead = line[space...].starts(with: " Read ".utf8)
                guard isRead || line[space...].starts(with: " Write ".utf8) else { continue }
                let fields = KernelText.numbers(line)
                guard fields.count == 3, fields[2] > 0 else { continue }
                let device = DeviceNumber(major: fields[0], minor: fields[1])
                let index = found.firstIndex { $0.device == device } ?? found.count
                if index == found.count { found.append(DiskUsage(device: device)) }
                store(&found[index], isRead, fields[2])
            }
        }
        read("blkio.throttle.io_serviced_recursive") { if $1 { $0.reads = $2 } else { $0.writes = $2 } }
        guard !found.isEmpty else { return [] }
        read("blkio.throttle.io_service_bytes_recursive") { if $1 { $0.readBytes = $2 } else { $0.writtenBytes = $2 } }
        return found
    }
}
