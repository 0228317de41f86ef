import SwarmCore
import Telemetry

/// Writes one container's usage under cAdvisor's names.
struct ContainerSeries {
    private static let allCPUs: LabelSet = ["cpu": "total"]
    private static let unknownDevice: LabelSet = ["device": "unknown"]

    private let devices: [DeviceNumber: String]
    private let time: Timestamp
    /// Most containers have the same few interfaces and disks.
    private var interfaceLabels: [String: LabelSet] = [:]
    private var diskLabels: [DeviceNumber: LabelSet] = [:]

    init(devices: [DeviceNumber: String], time: Timestamp) { (self.devices, self.time) = (devices, time) }

    /// `/dev/sda`, or `MAJOR:MINOR` for what is no block device.
    static func path(of device: DeviceNumber, in devices: [DeviceNumber: String]) -> String {
        devices[device].map { "/dev/" + $0 } ?? "\(device.major):\(device.minor)"
    }

    mutating func add(_ usage: ContainerUsage, startedAt: Int64, _ labels: LabelSet, to page: inout MetricsPage) {
        let details = usage.details ?? ContainerDetails()
        page.gauge("container_last_seen", "Unix time of this scrape.", time.seconds, labels)
        page.gauge("container_start_time_seconds", "Unix time of the container's start.", startedAt, labels)
        page.gauge("container_threads", "Threads in the container.", details.threads, labels)
        addCPU(usage.cpuNanoseconds, details, labels, to: &page)

        let memory = usage.memory
        page.gauge("container_memory_usage_bytes", "Memory in use, with the file cache.", memory.usage, labels)
        page.gauge(
            "container_memory_working_set_bytes", "Memory in use, without the inactive file cache.", memory.workingSet,
            labels)
        page.gauge("container_memory_rss", "Anonymous memory in bytes.", memory.anonymous, labels)
        page.gauge("container_memory_cache", "File cache in bytes.", memory.cache, labels)
        page.gauge("container_spec_memory_limit_bytes", "Memory limit, or 0.", usage.memoryLimitBytes ?? 0, labels)
        page.counter(
            "container_oom_events_total", "Processes killed for lack of memory.", details.outOfMemoryKills, labels)

        for interface in usage.interfaces { add(interface, labels, to: &page) }
        for disk in details.disks {
            let device = diskLabels[disk.device] ?? ["device": Self.path(of: disk.device, in: devices)]
            diskLabels[disk.device] = device
            page.counter("container_fs_reads_total", "Reads.", disk.reads, labels, device)
            page.counter("container_fs_writes_total", "Writes.", disk.writes, labels, device)
            page.counter("container_fs_reads_bytes_total", "Bytes read.", disk.readBytes, labels, device)
            page.counter("container_fs_writes_bytes_total", "Bytes written.", disk.writtenBytes, labels, device)
        }
        guard let sum = details.processDisks else { return }
        page.counter("container_fs_reads_bytes_total", "Bytes read.", sum.readBytes, labels, Self.unknownDevice)
        page.counter("container_fs_writes_bytes_total", "Bytes written.", sum.writtenBytes, labels, Self.unknownDevice)
    }

    private func addCPU(_ total: UInt64, _ details: ContainerDetails, _ labels: LabelSet, to page: inout MetricsPage) {
        func seconds(_ nanoseconds: UInt64) -> Double { Double(nanoseconds) / 1e9 }
        page.counter("container_cpu_usage_seconds_total", "CPU time.", seconds(total), labels, Self.allCPUs)
        page.counter("container_cpu_user_seconds_total", "User CPU time.", seconds(details.userNanoseconds), labels)
        page.counter(
            "container_cpu_system_seconds_total", "System CPU time.", seconds(details.systemNanoseconds), labels)
        guard let limit = details.throttling else { return }
        page.gauge("container_spec_cpu_quota", "Microseconds of CPU in each period.", limit.quotaMicroseconds, labels)
        page.gauge("container_spec_cpu_period", "The period in microseconds.", limit.periodMicroseconds, labels)
        page.counter("container_cpu_cfs_periods_total", "Periods in which the container ran.", limit.periods, labels)
        page.counter(
            "container_cpu_cfs_throttled_periods_total", "Periods in which it reached its CPU limit.",
            limit.throttledPeriods, labels)
        page.counter(
            "container_cpu_cfs_throttled_seconds_total", "Time for which its CPU limit held it back.",
            seconds(limit.throttledNanoseconds), labels)
    }

    private mutating func add(_ interface: InterfaceUsage, _ labels: LabelSet, to page: inout MetricsPage) {
        let name = interfaceLabels[interface.name] ?? ["interface": interface.name]
        interfaceLabels[interface.name] = name
        func counter(_ metric: String, _ help: String, _ value: UInt64) {
            page.counter(metric, help, value, labels, name)
        }
        let (received, sent) = (interface.received, interface.sent)
        counter("container_network_receive_bytes_total", "Bytes received.", received.bytes)
        counter("container_network_receive_packets_total", "Packets received.", received.packets)
        counter("container_network_receive_errors_total", "Errors while receiving.", received.errors)
        counter("container_network_receive_packets_dropped_total", "Incoming packets dropped.", received.dropped)
        counter("container_network_transmit_bytes_total", "Bytes sent.", sent.bytes)
        counter("container_network_transmit_packets_total", "Packets sent.", sent.packets)
        counter("container_network_transmit_errors_total", "Errors while sending.", sent.errors)
        counter("container_network_transmit_packets_dropped_total", "Outgoing packets dropped.", sent.dropped)
    }
}
