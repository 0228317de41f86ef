import HostSystem

/// The host's CPU times and memory, from /proc/stat and /proc/meminfo.
struct HostReading {
    /// In the order of the columns of /proc/stat.
    static let modes = ["user", "nice", "system", "idle", "iowait", "irq", "softirq", "steal"]

    /// By the number of each online CPU: nanoseconds in each mode.
    let cpus: [(number: UInt64, times: [UInt64])]
    let bootTime: UInt64
    private let memory: KernelText?
    private var cacheBytes: UInt64 = 0

    init(root: String) {
        let statistics = KernelText(path: root + "/proc/stat")
        // The first line is the sum of the others.
        cpus = (statistics?.lines ?? []).dropFirst().prefix { $0.starts(with: "cpu".utf8) }.compactMap { line in
            let fields = KernelText.numbers(line)
            guard fields.count > Self.modes.count else { return nil }
            return (fields[0], fields[1...Self.modes.count].map { $0 &* KernelText.nanosecondsPerTick })
        }
        bootTime = statistics?["btime "] ?? 0
        memory = KernelText(path: root + "/proc/meminfo")
        cacheBytes = UInt64(ZFSCache.reclaimableBytes(of: Int64(clamping: memoryBytes("MemTotal:")), root: root))
    }

    /// `key` is a name in /proc/meminfo with its colon.
    func memoryBytes(_ key: StaticString) -> UInt64 { (memory?[key] ?? 0) &* 1024 }

    var userNanoseconds: UInt64 { cpus.reduce(0) { $0 &+ $1.times[0] &+ $1.times[1] } }
    var systemNanoseconds: UInt64 { cpus.reduce(0) { $0 &+ $1.times[2] &+ $1.times[5] &+ $1.times[6] } }

    var usage: HostUsage {
        var usage = HostUsage()
        (usage.cpuCount, usage.cpuNanoseconds) = (cpus.count, userNanoseconds &+ systemNanoseconds)
        (usage.memoryTotalBytes, usage.memoryAvailableBytes) = (memoryBytes("MemTotal:"), memoryBytes("MemAvailable:"))
        usage.memoryAvailableBytes = min(usage.memoryAvailableBytes &+ cacheBytes, usage.memoryTotalBytes)
        return usage
    }
}
