import HostSystem
import Ports
import SwarmCore
import SwarmModel

/// A container's share of this machine, as runc takes it.
extension OCISpecification.Resources {
    /// - Parameter limitsSwap: whether the kernel counts swap; a limit on what it does not count would fail the
    ///   container.
    init(of request: ContainerRequest, devices: [OCISpecification.DeviceRule], limitsSwap: Bool) {
        self.init(devices: devices)
        let host = request.host
        let limit = request.limits?.memoryBytes.flatMap { $0 > 0 ? $0 : nil }
        let reservation = request.reservations?.memoryBytes.flatMap { $0 > 0 ? $0 : nil }
        let swappiness = host.swappiness.map { UInt64(clamping: $0) }
        if limit != nil || reservation != nil || swappiness != nil || host.isKeptWithoutMemory != nil {
            memory = .init(
                limit: limit, reservation: reservation, swap: limitsSwap && limit != nil ? request.swapBytes : nil,
                swappiness: swappiness, disableOOMKiller: host.isKeptWithoutMemory)
        }
        blockIO = OCISpecification.BlockIO(of: host)
        cpu = OCISpecification.CPU(of: request)
        pids = ProcessLimits.standard.map { .init(limit: $0) }
        // To runc, 0 says nothing: what has been limited is without limit again by -1.
        if let count = request.limits?.pids, count != 0 { pids = .init(limit: max(count, -1)) }
    }
}

extension OCISpecification.CPU {
    /// - Returns: nil when it is everybody's.
    fileprivate init?(of request: ContainerRequest) {
        let host = request.host
        let nanoCPUs = request.limits?.nanoCPUs.flatMap { $0 > 0 ? $0 : nil }
        let quota = nanoCPUs.map { $0 / 10_000 } ?? host.cpuQuota
        let period: UInt64? = nanoCPUs == nil ? host.cpuPeriod.map { UInt64(clamping: $0) } : 100_000
        guard quota != nil || period != nil || host.cpuShares > 0 || !(host.processors + host.memoryNodes).isEmpty
        else { return nil }
        self.init(
            shares: host.cpuShares > 0 ? UInt64(host.cpuShares) : nil, quota: quota, period: period,
            cpus: host.processors.isEmpty ? nil : host.processors,
            mems: host.memoryNodes.isEmpty ? nil : host.memoryNodes)
    }
}

extension ContainerRequest {
    /// The same container with other limits.
    /// - Throws: Docker's words for what does not go with the limits that it has.
    func changed(by change: LimitChange) throws(SwarmError) -> ContainerRequest {
        func refuse(_ isWrong: Bool, _ words: String) throws(SwarmError) {
            if isWrong { throw SwarmError(.conflict, words) }
        }
        var (limits, host) = (self.limits ?? ResourceLimit(), self.host)
        let (period, quota) = (host.cpuPeriod ?? 0, host.cpuQuota ?? 0)
        let hasProcessors = (limits.nanoCPUs ?? 0) > 0
        try refuse(
            change.nanoCPUs != nil && period > 0,
            "Conflicting options: Nano CPUs cannot be updated as CPU Period has already been set")
        try refuse(
            change.nanoCPUs != nil && quota > 0,
            "Conflicting options: Nano CPUs cannot be updated as CPU Quota has already been set")
        try refuse(
            hasProcessors && (change.cpuPeriod ?? 0) > 0,
            "Conflicting options: CPU Period cannot be updated as NanoCPUs has already been set")
        try refuse(
            hasProcessors && (change.cpuQuota ?? 0) > 0,
            "Conflicting options: CPU Quota cannot be updated as NanoCPUs has already been set")
        // What nobody asked for is twice the memory that it was made with, and stays so.
        let swap = swapBytes
        try refuse(
            change.swapBytes == nil && swap > 0 && (change.memoryBytes ?? 0) > swap,
            "Memory limit should be smaller than already set memoryswap limit, update the memoryswap at the same time")
        limits.memoryBytes = change.memoryBytes ?? limits.memoryBytes
        limits.nanoCPUs = change.nanoCPUs ?? limits.nanoCPUs
        limits.pids = change.pids ?? limits.pids
        host.swapBytes = change.swapBytes ?? swap
        // The kernel's own rule, of which it only says "invalid argument".
        let memory = limits.memoryBytes ?? 0
        try refuse(
            host.swapBytes > 0 && memory <= 0,
            "You should always set the Memory limit when using Memoryswap limit, see usage")
        try refuse(
            host.swapBytes > 0 && host.swapBytes < memory,
            "Minimum memoryswap limit should be larger than memory limit, see usage")
        host.cpuShares = change.cpuShares ?? host.cpuShares
        host.cpuPeriod = change.cpuPeriod ?? host.cpuPeriod
        host.cpuQuota = change.cpuQuota ?? host.cpuQuota
        host.processors = change.processors ?? host.processors
        host.memoryNodes = change.memoryNodes ?? host.memoryNodes
        host.blockWeight = change.blockWeight ?? host.blockWeight
        var changed = self
        changed.limits = limits
        if let bytes = change.reservedMemoryBytes {
            var reservations = self.reservations ?? Resources()
            reservations.memoryBytes = bytes
            changed.reservations = reservations
        }
        if standalone == nil { changed.taskHost = host } else { changed.standalone?.host = host }
        return changed
    }
}
