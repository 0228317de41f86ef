import APITypes
import Ports
import SwarmCore
import SwarmModel

/// A container's share of this machine, with Docker's refusals.
extension ContainerCreation {
    /// What tasks can be limited in, too.
    func limits(_ host: ContainerBody.Host) -> ResourceLimit? {
        var limit = ResourceLimit()
        limit.memoryBytes = host.Memory.flatMap { $0 > 0 ? $0 : nil }
        limit.nanoCPUs = host.NanoCpus.flatMap { $0 != 0 ? $0 : nil }
        limit.pids = host.PidsLimit.flatMap { $0 == 0 ? nil : max($0, -1) }
        return limit == ResourceLimit() ? nil : limit
    }

    static func addShares(_ host: ContainerBody.Host, to settings: inout HostSettings) throws(SwarmError) {
        func refuse(_ isWrong: Bool, _ words: String) throws(SwarmError) {
            if isWrong { throw SwarmError(.invalidArgument, words) }
        }
        settings.cpuShares = try natural(host.CpuShares, "invalid CPU shares: they cannot be less than 0")
        settings.processors = try numbers(host.CpusetCpus, "cpus")
        settings.memoryNodes = try numbers(host.CpusetMems, "mems")
        let (period, quota, hasProcessors) = (host.CpuPeriod ?? 0, host.CpuQuota ?? 0, (host.NanoCpus ?? 0) > 0)
        try refuse(
            hasProcessors && period > 0, "Conflicting options: Nano CPUs and CPU Period cannot both be set.")
        try refuse(hasProcessors && quota > 0, "Conflicting options: Nano CPUs and CPU Quota cannot both be set.")
        try refuse(
            period != 0 && !(1000...1_000_000).contains(period),
            "CPU cfs period can not be less than 1ms (i.e. 1000) or larger than 1s (i.e. 1000000)")
        try refuse(quota > 0 && quota < 1000, "CPU cfs quota can not be less than 1ms (i.e. 1000)")
        settings.cpuPeriod = period == 0 ? nil : period
        settings.cpuQuota = quota == 0 ? nil : quota

        // -1 is what clients send for what nobody asked for.
        let swappiness = host.MemorySwappiness ?? -1
        try refuse(
            !(-1...100).contains(swappiness),
            "Invalid value: \(swappiness), valid memory swappiness range is 0-100")
        settings.swappiness = swappiness == -1 ? nil : swappiness
        settings.isKeptWithoutMemory = host.OomKillDisable == true ? true : nil
        let weight = host.BlkioWeight ?? 0
        try refuse(
            weight != 0 && !(10...1000).contains(weight), "Range of blkio weight is from 10 to 1000")
        settings.blockWeight = weight == 0 ? nil : weight
        let rates: [(DiskLimit.Kind, [ContainerBody.DiskRate]?)] = [
            (.readBytes, host.BlkioDeviceReadBps), (.writtenBytes, host.BlkioDeviceWriteBps),
            (.reads, host.BlkioDeviceReadIOps), (.writes, host.BlkioDeviceWriteIOps),
        ]
        // A rate of 0 is no limit.
        let limits = rates.flatMap { kind, asked in
            (asked ?? []).map { DiskLimit(kind, path: $0.Path ?? "", rate: $0.Rate ?? 0) }.filter { $0.rate > 0 }
        }
        try refuse(limits.count > DiskLimit.countMax, "a container has at most \(DiskLimit.countMax) limits on disks")
        settings.diskLimits = limits.isEmpty ? nil : limits
        settings.controlGroupParent = host.CgroupParent.flatMap { $0.isEmpty ? nil : $0 }
        try refuse(
            !(host.StorageOpt ?? [:]).isEmpty,
            "--storage-opt is supported only for overlay over xfs with 'pquota' mount option")
    }
}
