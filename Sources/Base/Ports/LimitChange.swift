import SwarmModel

/// What `docker update` changes of a container's share of this machine; nil leaves things as they are.
package struct LimitChange: Sendable, Equatable {
    package var memoryBytes: Int64?
    /// What is left to it when memory is short.
    package var reservedMemoryBytes: Int64?
    /// Memory and swap together; -1 is without limit.
    package var swapBytes: Int64?
    /// Billionths of a processor.
    package var nanoCPUs: Int64?
    /// -1 is without limit.
    package var pids: Int64?
    /// These as ``HostSettings`` has them.
    package var cpuShares: Int64?
    package var cpuPeriod: Int64?
    package var cpuQuota: Int64?
    package var processors: String?
    package var memoryNodes: String?
    package var blockWeight: Int64?

    package init() {}
}

extension HostSettings {
    /// Takes over another's share of this machine, which can change while a container is there; the rest stays.
    package mutating func takeShare(of other: HostSettings) {
        (swapBytes, blockWeight) = (other.swapBytes, other.blockWeight)
        (cpuShares, cpuPeriod, cpuQuota) = (other.cpuShares, other.cpuPeriod, other.cpuQuota)
        (processors, memoryNodes) = (other.processors, other.memoryNodes)
    }
}

extension StandaloneContainer {
    package mutating func takeShare(of other: HostSettings) {
        var own = host ?? HostSettings()
        own.takeShare(of: other)
        host = own
    }
}

extension ContainerRequest {
    /// What it has of this machine beyond ``limits``, whether it is a task's or not.
    package var host: HostSettings { standalone?.host ?? taskHost ?? HostSettings() }

    package var isPrivileged: Bool { standalone?.isPrivileged ?? taskHost?.isPrivileged ?? false }

    /// Memory and swap together: twice the memory where nothing else was asked for, as in Docker. -1 is without limit;
    /// with 0, there is none of memory either.
    package var swapBytes: Int64 {
        let (memory, asked) = (limits?.memoryBytes ?? 0, host.swapBytes)
        guard asked == 0, memory > 0 else { return asked }
        return memory > Int64.max / 2 ? Int64.max : memory * 2
    }
}
