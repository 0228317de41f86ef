import FoundationEssentials
import Monitoring
import Ports
import SwarmCore
import SwarmModel
import Telemetry

/// A temporary directory with the files of /proc and /sys that the sampler reads.
final class FakeHost: Sendable {
    enum Layout: CaseIterable { case legacy, hybrid, unified }

    static let daemonStart = Timestamp(nanoseconds: 1_000_000_000_000)
    static let now = Timestamp(nanoseconds: 2_000_000_000_000)

    let root = "/tmp/swarm-usage-\(UUID())"

    init() throws {
        try write(
            "/proc/stat",
            "cpu  30 0 20 100 0 0 0 0 0 0\ncpu0 100 0 50 900 7 0 0 0 0 0\ncpu2 200 0 50 800 0 0 0 0 0 0\nbtime 500\n")
        try write(
            "/proc/meminfo",
            "MemTotal:  1000 kB\nMemFree:  200 kB\nMemAvailable:  600 kB\nSwapCached: 9 kB\nCached:  300 kB\n"
                + "Inactive(file):  100 kB\n")
        try write("/proc/diskstats", "   8  0 sda 5 0 8 0 6 0 16 0 0 0 0\n   8  1 sda1 5 0 8 0 6 0 16 0 0 0 0\n")
        try write("/sys/block/sda/dev", "8:0\n")
        try write("/proc/self/net/dev", Self.interfaces(["lo": 1, "ens3": 70, "swm-u1": 3]))
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    func write(_ path: String, _ text: String) throws {
        let file = URL(filePath: root + path)
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(text.utf8).write(to: file)
    }

    func sampler(_ containers: [ContainerInfo] = []) -> UsageSampler {
        UsageSampler(root: root, startedAt: Self.daemonStart) { containers }
    }

    /// A running task of the service `web`. Every layout has the same figures.
    func addContainer(_ id: String, pid: Int, layout: Layout = .unified, isLimited: Bool = true) throws -> ContainerInfo
    {
        var membership = layout == .legacy ? "" : "0::/swarmd/\(id)/init.scope\n"
        if layout == .unified {
            try writeUnifiedGroup("/sys/fs/cgroup/swarmd/\(id)/", isLimited: isLimited)
        } else {
            for controllers in ["cpu,cpuacct", "memory", "pids", "blkio"] {
                membership += "4:\(controllers):/swarmd/\(id)\n"
            }
            try writeLegacyGroup("swarmd/\(id)", isLimited: isLimited)
        }
        try write("/proc/\(pid)/cgroup", membership)
        try setTraffic(pid: pid, bytes: 100, accepted: 7)
        let labels = [
            "com.docker.swarm.service.id": "s1", "com.docker.swarm.service.name": "web",
            "com.docker.swarm.task.id": "t-\(id)",
        ]
        var info = ContainerInfo(
            id: id, name: "web.\(id)", image: "nginx", imageID: "", labels: labels, state: .running,
            createdAt: Self.daemonStart + .seconds(1))
        info.pid = pid
        info.request = ContainerRequest(id: id, name: info.name, image: "nginx", spec: ContainerSpec(image: "nginx"))
        return info
    }

    /// It has sent twice what it has received.
    func setTraffic(pid: Int, bytes: Int, accepted: Int) throws {
        try write("/proc/\(pid)/net/dev", Self.interfaces(["lo": 5000, "eth0": bytes]))
        try write(
            "/proc/\(pid)/net/snmp",
            "Ip: Forwarding\nIp: 1\nTcp: RtoAlgorithm RtoMin RtoMax MaxConn ActiveOpens PassiveOpens AttemptFails "
                + "EstabResets CurrEstab\nTcp: 1 200 120000 -1 3 \(accepted) 0 0 2 50\n")
    }

    private static func interfaces(_ received: KeyValuePairs<String, Int>) -> String {
        "Inter-|   Receive |  Transmit\n face |bytes    packets|bytes    packets\n"
            + received.map { "  \($0):\($1) 1 0 0 0 0 0 0 \(2 * $1) 2 0 4 0 0 0 0\n" }.joined()
    }

    private func writeUnifiedGroup(_ directory: String, isLimited: Bool) throws {
        let files = [
            "cpu.stat": "usage_usec 1500000\nuser_usec 1000000\nsystem_usec 500000\nnr_periods 10\nnr_throttled 4\n"
                + "throttled_usec 250000\n",
            "cpu.max": isLimited ? "50000 100000\n" : "max 100000\n",
            "memory.current": "9000\n", "memory.max": isLimited ? "65536\n" : "max\n",
            "memory.stat": "anon 5000\nfile 3000\nfile_mapped 1\ninactive_anon 2\ninactive_file 2000\n",
            "memory.events": "oom 3\noom_kill 1\noom_group_kill 0\n", "pids.current": "6\n",
            "io.stat": "7:0 \n7:1 8:0 rbytes=4096 wbytes=8192 rios=1 wios=2 dbytes=0 dios=0\n",
        ]
        for (name, text) in files { try write(directory + name, text) }
    }

    private func writeLegacyGroup(_ group: String, isLimited: Bool) throws {
        let files = [
            "cpuacct.usage": "1500000000\n", "cpuacct.stat": "user 100\nsystem 50\n",
            "cpu.stat": "nr_periods 10\nnr_throttled 4\nthrottled_time 250000000\n",
            "cpu.cfs_quota_us": isLimited ? "50000\n" : "-1\n", "cpu.cfs_period_us": "100000\n",
            "memory.usage_in_bytes": "9000\n", "memory.limit_in_bytes": isLimited ? "65536\n" : "9223372036854771712\n",
            "memory.stat": "rss 1\ntotal_cache 3000\ntotal_rss 5000\ntotal_rss_huge 0\ntotal_inactive_file 2000\n",
            "memory.oom_control": "oom_kill_disable 0\nunder_oom 0\noom_kill 1\n", "pids.current": "6\n",
            "blkio.throttle.io_serviced_recursive": "7:0 Read 0\n8:0 Read 1\n8:0 Write 2\n8:0 Total 3\nTotal 3\n",
            "blkio.throttle.io_service_bytes_recursive": "8:0 Read 4096\n8:0 Write 8192\n8:0 Sync 1\nTotal 12288\n",
        ]
        for (name, text) in files { try write("/sys/fs/cgroup/\(name.prefix { $0 != "." })/\(group)/\(name)", text) }
    }
}

/// The samples of one scrape.
struct Scrape {
    let lines: [String]

    init(_ sampler: UsageSampler, _ containers: [ContainerInfo]) async {
        let page = await sampler.addingMetrics(
            to: MetricsPage(), of: containers, at: FakeHost.now, directories: ["/"], labels: { $0.labels })
        lines = page.text.split(separator: "\n").filter { !$0.hasPrefix("#") }.map(String.init)
    }

    /// The values of the metric's series whose labels contain the text.
    func values(_ name: String, _ text: String) -> [Double] {
        lines.filter { $0.hasPrefix(name + "{") && $0.contains(text) }
            .compactMap { $0.split(separator: " ").last.flatMap { Double($0) } }
    }
}
