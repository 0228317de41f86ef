import Glibc
import SwarmCore
import Telemetry

/// The host as cAdvisor's container `/`, the most used series of node-exporter, and the daemon's own process.
struct HostMetrics {
    /// Links of containers and of their networks, whose traffic also passes a real interface or never leaves the host.
    private static let virtualInterfaces = ["swm-", "veth", "docker"]
    private static let virtualDisks = ["loop", "ram", "zram"]
    private static let sectorSize: UInt64 = 512

    /// The names of block devices, without `/dev/`.
    private(set) var devices: [DeviceNumber: String] = [:]
    private var disks: [DiskUsage] = []
    private let root: String
    private let directories: [String]
    private let reading: HostReading

    init(root: String, directories: [String]) {
        (self.root, self.directories, reading) = (root, directories, HostReading(root: root))
        for line in KernelText(path: root + "/proc/diskstats")?.lines ?? [] {
            let words = KernelText.words(line)
            guard words.count >= 10 else { continue }
            let (fields, name) = (words.map { KernelText.number($0) ?? 0 }, KernelText.string(words[2]))
            let device = DeviceNumber(major: fields[0], minor: fields[1])
            devices[device] = name
            // Partitions are not in /sys/block.
            guard !Self.virtualDisks.contains(where: { name.hasPrefix($0) }),
                unsafe access("\(root)/sys/block/\(name)", F_OK) == 0
            else { continue }
            disks.append(
                DiskUsage(
                    device: device, reads: fields[3], writes: fields[7], readBytes: fields[5] &* Self.sectorSize,
                    writtenBytes: fields[9] &* Self.sectorSize))
        }
    }

    func add(to page: inout MetricsPage, at time: Timestamp) {
        addRootContainer(to: &page, at: time)
        addProcessors(to: &page, at: time)
        addMemory(to: &page)
        addFileSystems(to: &page)
        addProcess(to: &page)
    }

    private func addRootContainer(to page: inout MetricsPage, at time: Timestamp) {
        let host = reading.usage
        var (usage, details) = (ContainerUsage(id: "/"), ContainerDetails())
        (details.userNanoseconds, details.systemNanoseconds) = (reading.userNanoseconds, reading.systemNanoseconds)
        details.outOfMemoryKills = KernelText(path: root + "/proc/vmstat")?["oom_kill "] ?? 0
        // The fourth field is `RUNNING/ALL`.
        let load = KernelText(path: root + "/proc/loadavg")?.lines.first.map(KernelText.words) ?? []
        details.threads = load.dropFirst(3).first.flatMap { KernelText.numbers($0).last } ?? 0
        details.disks = disks
        (usage.cpuNanoseconds, usage.memoryLimitBytes) = (host.cpuNanoseconds, host.memoryTotalBytes)
        usage.memory = MemoryUsage(
            usage: host.memoryTotalBytes &- reading.memoryBytes("MemFree:"),
            anonymous: reading.memoryBytes("AnonPages:"),
            cache: reading.memoryBytes("Cached:") &+ reading.memoryBytes("Buffers:"),
            inactiveFile: reading.memoryBytes("Inactive(file):"))
        usage.interfaces = InterfaceUsage.read(process: root + "/proc/self").filter { interface in
            !Self.virtualInterfaces.contains { interface.name.hasPrefix($0) }
        }
        usage.details = details
        var series = ContainerSeries(devices: devices, time: time)
        series.add(usage, startedAt: Int64(clamping: reading.bootTime), ["id": "/"], to: &page)

        page.gauge("machine_cpu_cores", "Online CPUs.", host.cpuCount)
        page.gauge("machine_memory_bytes", "Installed memory.", host.memoryTotalBytes)
        for (minutes, word) in zip([1, 5, 15], load) {
            page.gauge("node_load\(minutes)", "Load average.", Double(KernelText.string(word)) ?? .nan)
        }
        for interface in usage.interfaces {
            let labels: LabelSet = ["device": interface.name]
            page.counter("node_network_receive_bytes_total", "Bytes received.", interface.received.bytes, labels)
            page.counter("node_network_transmit_bytes_total", "Bytes sent.", interface.sent.bytes, labels)
        }
        for disk in disks {
            let labels: LabelSet = ["device": devices[disk.device] ?? ""]
            page.counter("node_disk_read_bytes_total", "Bytes read.", disk.readBytes, labels)
            page.counter("node_disk_written_bytes_total", "Bytes written.", disk.writtenBytes, labels)
            page.counter("node_disk_reads_completed_total", "Reads.", disk.reads, labels)
            page.counter("node_disk_writes_completed_total", "Writes.", disk.writes, labels)
        }
    }

    private func addProcessors(to page: inout MetricsPage, at time: Timestamp) {
        let modes = HostReading.modes.map { LabelSet([("mode", $0)]) }
        for cpu in reading.cpus {
            let labels: LabelSet = ["cpu": String(cpu.number)]
            for (mode, nanoseconds) in zip(modes, cpu.times) {
                page.counter("node_cpu_seconds_total", "CPU time by mode.", Double(nanoseconds) / 1e9, labels, mode)
            }
        }
        page.gauge("node_boot_time_seconds", "Unix time of the host's start.", reading.bootTime)
        page.gauge("node_time_seconds", "The host's clock.", Double(time.nanoseconds) / 1e9)
    }

    private func addMemory(to page: inout MetricsPage) {
        let keys: [StaticString] = [
            "MemTotal:", "MemAvailable:", "MemFree:", "Buffers:", "Cached:", "SwapTotal:", "SwapFree:",
        ]
        for key in keys {
            let name = key.description.dropLast()
            page.gauge("node_memory_\(name)_bytes", "\(name) in /proc/meminfo.", reading.memoryBytes(key))
        }
    }

    /// A file system is reported under the first of the directories that it holds.
    private func addFileSystems(to page: inout MetricsPage) {
        var reported: Set<DeviceNumber> = []
        for directory in directories {
            var (file, system) = (stat(), statvfs())
            guard unsafe stat(directory, &file) == 0, unsafe statvfs(directory, &system) == 0 else { continue }
            // The layout of `dev_t`, as in makedev(3).
            let number = UInt64(file.st_dev)
            let device = DeviceNumber(major: number >> 8 & 0xfff, minor: number & 0xff | number >> 12 & 0xfff00)
            guard reported.insert(device).inserted else { continue }
            let name = ContainerSeries.path(of: device, in: devices)
            let block = Double(system.f_frsize)
            let (size, free) = (Double(system.f_blocks) * block, Double(system.f_bfree) * block)
            let asContainer: LabelSet = ["id": "/", "device": name]
            page.gauge("container_fs_limit_bytes", "Size of the file system.", size, asContainer)
            page.gauge("container_fs_usage_bytes", "Used space on the file system.", size - free, asContainer)
            let labels: LabelSet = ["device": name, "mountpoint": directory]
            page.gauge("node_filesystem_size_bytes", "Size of the file system.", size, labels)
            page.gauge("node_filesystem_free_bytes", "Free space.", free, labels)
            page.gauge(
                "node_filesystem_avail_bytes", "Free space for users other than root.", Double(system.f_bavail) * block,
                labels)
        }
    }

    private func addProcess(to page: inout MetricsPage) {
        // The fields of proc_pid_stat(5) from the third on. The name before them may contain spaces.
        guard let line = KernelText(path: root + "/proc/self/stat")?.lines.first,
            let end = line.lastIndex(of: UInt8(ascii: ")"))
        else { return }
        let fields = KernelText.words(line[(end + 1)...]).map { Double(KernelText.number($0) ?? 0) }
        guard fields.count > 21 else { return }
        let tick = Double(KernelText.nanosecondsPerTick) / 1e9
        page.counter("process_cpu_seconds_total", "The daemon's CPU time.", (fields[11] + fields[12]) * tick)
        page.gauge(
            "process_start_time_seconds", "Unix time of the daemon's start.",
            Double(reading.bootTime) + fields[19] * tick)
        page.gauge(
            "process_resident_memory_bytes", "The daemon's resident memory.", fields[21] * Double(getpagesize()))
    }
}
