/// What a node and its containers use at one moment. Counters are cumulative.
package struct UsageSample: Sendable {
    package var host = HostUsage()
    /// Those that run or are paused.
    package var containers: [ContainerUsage] = []
    package var services: [ServiceTraffic] = []

    package init() {}
}

package struct HostUsage: Sendable {
    package var cpuCount = 0
    /// The busy time of all CPUs.
    package var cpuNanoseconds: UInt64 = 0
    package var memoryTotalBytes: UInt64 = 0
    package var memoryAvailableBytes: UInt64 = 0

    package init() {}
}

package struct ContainerUsage: Sendable {
    package var id: String
    /// Nil for a standalone container.
    package var taskID: String?
    package var serviceID: String?
    package var cpuNanoseconds: UInt64 = 0
    /// Memory in use, without the inactive file cache.
    package var workingSetBytes: UInt64 = 0
    package var memoryLimitBytes: UInt64?
    /// Of all interfaces but loopback. These and the connections are zero for a container on the host's network.
    package var receivedBytes: UInt64 = 0
    package var sentBytes: UInt64 = 0
    package var connections = TCPConnections()

    var memory = MemoryUsage()
    var interfaces: [InterfaceUsage] = []
    /// Read only for a scrape.
    var details: ContainerDetails?

    package init(id: String) { self.id = id }
}

/// The TCP counters of a network namespace. Connections over its loopback, such as health checks, count too.
package struct TCPConnections: Sendable, Equatable {
    package var accepted: UInt64 = 0
    package var initiated: UInt64 = 0
    /// Established at present, in either direction.
    package var open: UInt64 = 0

    package init() {}
}

/// The traffic of one service's tasks on this node. The counters never decrease while it has a container here.
package struct ServiceTraffic: Sendable, Equatable {
    package var serviceID: String
    package var receivedBytes: UInt64 = 0
    package var sentBytes: UInt64 = 0
    package var connections = TCPConnections()

    package init(serviceID: String) { self.serviceID = serviceID }
}

/// In bytes.
struct MemoryUsage: Sendable, Equatable {
    var usage: UInt64 = 0
    var anonymous: UInt64 = 0
    var cache: UInt64 = 0
    var inactiveFile: UInt64 = 0

    var workingSet: UInt64 { usage - min(usage, inactiveFile) }
}

struct ContainerDetails: Sendable, Equatable {
    /// A CPU limit, and how often it was reached.
    struct Throttling: Sendable, Equatable {
        var quotaMicroseconds: UInt64
        var periodMicroseconds: UInt64
        var periods: UInt64
        var throttledPeriods: UInt64
        var throttledNanoseconds: UInt64
    }

    var userNanoseconds: UInt64 = 0
    var systemNanoseconds: UInt64 = 0
    var throttling: Throttling?
    var outOfMemoryKills: UInt64 = 0
    var threads: UInt64 = 0
    var disks: [DiskUsage] = []
    /// Instead of `disks`, where the kernel counts none.
    var processDisks: ProcessDiskCounter?
}

struct DeviceNumber: Sendable, Hashable {
    var major: UInt64
    var minor: UInt64
}

struct DiskUsage: Sendable, Equatable {
    var device: DeviceNumber
    var reads: UInt64 = 0
    var writes: UInt64 = 0
    var readBytes: UInt64 = 0
    var writtenBytes: UInt64 = 0
}
