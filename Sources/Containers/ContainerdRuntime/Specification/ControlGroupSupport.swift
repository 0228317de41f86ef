import FoundationEssentials
import HostSystem
package import Ports
import SwarmCore
package import SwarmModel

/// What the kernel of this node cannot do for a container is left out, and its client is told so, as by Docker.
package struct ControlGroupSupport: Sendable {
    package static let current = ControlGroupSupport(mount: "/sys/fs/cgroup")

    package let missing: Set<LimitKind>

    init(missing: Set<LimitKind>) { self.missing = missing }

    init(mount: String) {
        let root = ResourceGroup("/", mount: mount)
        func has(_ file: String) -> Bool { FileManager.default.fileExists(atPath: mount + "/" + file) }
        // The root group lacks some files that those below it have.
        func anyHas(_ file: String, in hierarchy: String = "") -> Bool {
            SystemFile.names(in: mount + "/" + hierarchy).contains { has("\(hierarchy)/\($0)/\(file)") }
        }
        // Under cgroup v2, only a group that uses the controller shows whether this kernel's has the file.
        func offers(_ controller: String, _ file: String, beside common: String) -> Bool {
            root.has(controller) && (anyHas(file) || !anyHas(common))
        }
        let isUnified = has("cgroup.controllers")
        missing = Set(LimitKind.allCases).filter { kind in
            switch kind {
            case .memory, .cpuset, .pids: !root.has(kind.rawValue)
            case .cpuShares: !root.has("cpu")
            case .swap where isUnified: !offers("memory", "memory.swap.max", beside: "memory.max")
            case .swap: !has("memory/memory.memsw.limit_in_bytes")
            case .swappiness: !has("memory/memory.swappiness")
            case .oomKillDisable: !has("memory/memory.oom_control")
            case .cpu where isUnified: !offers("cpu", "cpu.max", beside: "cpu.weight")
            case .cpu: !has("cpu/cpu.cfs_quota_us")
            case .ioWeight where isUnified: !anyHas("io.weight") && !anyHas("io.bfq.weight")
            case .ioWeight:
                !["blkio.weight", "blkio.bfq.weight"].contains { has("blkio/" + $0) || anyHas($0, in: "blkio") }
            case .ioThrottle where isUnified: !offers("io", "io.max", beside: "io.stat")
            case .ioThrottle: !has("blkio/blkio.throttle.read_bps_device")
            }
        }
    }

    var countsSwap: Bool { !missing.contains(.swap) }

    func supported(_ request: ContainerRequest) -> ContainerRequest { review(request).request }

    private func review(_ asked: ContainerRequest) -> (request: ContainerRequest, warnings: [String]) {
        var (request, host, discards) = (asked, asked.host, Discards(missing: missing))
        let hasMemoryLimit = asked.limits?.memoryBytes ?? 0 > 0
        if discards.drops(.memory, if: hasMemoryLimit) {
            request.limits?.memoryBytes = nil
            host.swapBytes = -1
        } else if discards.drops(.swap, if: hasMemoryLimit && host.swapBytes != -1) {
            host.swapBytes = -1
        }
        if discards.drops(.swappiness, if: host.swappiness != nil) { host.swappiness = nil }
        if discards.dropsReservation(asked.reservations?.memoryBytes) { request.reservations?.memoryBytes = nil }
        if discards.drops(.oomKillDisable, if: host.isKeptWithoutMemory != nil) { host.isKeptWithoutMemory = nil }
        if discards.drops(.pids, if: asked.limits?.pids ?? 0 > 0) || missing.contains(.pids) {
            request.limits?.pids = nil
        }
        if discards.drops(.cpuShares, if: host.cpuShares > 0) { host.cpuShares = 0 }
        if discards.drops(.cpu, if: host.cpuPeriod != nil || host.cpuQuota != nil || asked.limits?.nanoCPUs ?? 0 > 0) {
            (host.cpuPeriod, host.cpuQuota) = (nil, nil)
            request.limits?.nanoCPUs = nil
        }
        if discards.drops(.cpuset, if: !(host.processors + host.memoryNodes).isEmpty) {
            (host.processors, host.memoryNodes) = ("", "")
        }
        if discards.drops(.ioWeight, if: host.blockWeight != nil) { host.blockWeight = nil }
        if discards.drops(.ioThrottle, if: host.diskLimits != nil) { host.diskLimits = nil }
        if let limit = host.diskLimits?.first(where: { $0.resolved == nil }) {
            discards.warnings.append(
                "The limit on \(JSONString.quoted(limit.path)) has no effect: it is not a whole disk.")
        }
        host.diskLimits = host.diskLimits?.compactMap(\.resolved)
        if host != asked.host {
            if request.standalone == nil { request.taskHost = host } else { request.standalone?.host = host }
        }
        return (request, discards.warnings)
    }

    func supported(_ asked: LimitChange) throws(SwarmError) -> (LimitChange, warnings: [String]) {
        try checkProcessors(asked.nanoCPUs)
        var (change, discards) = (asked, Discards(missing: missing))
        if discards.drops(.memory, if: asked.memoryBytes != nil || asked.swapBytes != nil) {
            (change.memoryBytes, change.swapBytes) = (nil, nil)
        } else if discards.drops(.swap, if: (asked.swapBytes ?? asked.memoryBytes ?? 0) > 0) {
            change.swapBytes = -1
        }
        if discards.dropsReservation(asked.reservedMemoryBytes) { change.reservedMemoryBytes = nil }
        if discards.drops(.pids, if: asked.pids ?? 0 > 0) || missing.contains(.pids) { change.pids = nil }
        if discards.drops(.cpuShares, if: asked.cpuShares != nil) { change.cpuShares = nil }
        if discards.drops(.cpu, if: asked.cpuPeriod != nil || asked.cpuQuota != nil) {
            (change.cpuPeriod, change.cpuQuota) = (nil, nil)
        }
        if discards.drops(.cpuset, if: asked.processors != nil || asked.memoryNodes != nil) {
            (change.processors, change.memoryNodes) = (nil, nil)
        }
        if discards.drops(.ioWeight, if: asked.blockWeight != nil) { change.blockWeight = nil }
        return (change, discards.warnings)
    }

    /// Docker refuses `--cpus` where it discards every other limit. A task is not checked, and runs without its limit.
    func checkProcessors(_ nanoCPUs: Int64?) throws(SwarmError) {
        guard nanoCPUs ?? 0 > 0, missing.contains(.cpu) else { return }
        throw SwarmError(
            .invalidArgument,
            "NanoCPUs can not be set, as your kernel does not support CPU CFS scheduler or the cgroup is not mounted")
    }

    /// - Parameters: such as `0-2,4`; empty is all.
    /// - Throws: Docker's words for what this machine has not: the kernel would tell only at the container's start.
    static func checkPlaces(processors: String, memoryNodes: String) throws(SwarmError) {
        for (asked, name, kind) in [(processors, "cpus", "CPUs"), (memoryNodes, "mems", "memory nodes")]
        where !asked.isEmpty {
            let list =
                TextFile.read("/sys/fs/cgroup/cpuset/cpuset.\(name)")
                ?? TextFile.read("/sys/fs/cgroup/cpuset.\(name).effective")
            guard let present = list?.split(separator: "\n").first else { continue }
            try RequestCheck.checkPlaces(asked, present: String(present), kind)
        }
    }

    /// In Docker's words.
    func warnings(about asked: ContainerRequest) -> [String] {
        let (request, discarded) = review(asked)
        var warnings = discarded
        if request.host.isKeptWithoutMemory != nil, request.limits?.memoryBytes == nil {
            warnings.append(
                "OOM killer is disabled for the container, but no memory limit is set, this can result in the system "
                    + "running out of resources.")
        }
        let profile = request.spec.privileges?.appArmor?.profile ?? ""
        if !["", "unconfined"].contains(profile), !AppArmorLoader.isAvailable {
            warnings.append("The AppArmor profile has no effect: this node lacks AppArmor or apparmor_parser.")
        }
        return warnings
    }
}

/// Collects Docker's warning for each setting that is left out.
private struct Discards {
    let missing: Set<LimitKind>
    var warnings: [String] = []

    mutating func drops(_ kind: LimitKind, if isSet: Bool) -> Bool {
        guard isSet, missing.contains(kind) else { return false }
        warnings.append(kind.discardWarning)
        return true
    }

    mutating func dropsReservation(_ bytes: Int64?) -> Bool {
        guard bytes ?? 0 > 0, missing.contains(.memory) else { return false }
        warnings.append(LimitKind.unsupported("memory soft limit capabilities", "Limitation discarded"))
        return true
    }
}

extension LimitKind {
    package var discardWarning: String {
        switch self {
        case .memory: Self.unsupported("memory limit capabilities", "Limitation discarded")
        case .swap: Self.unsupported("swap limit capabilities", "Memory limited without swap")
        case .swappiness: Self.unsupported("memory swappiness capabilities", "Memory swappiness discarded")
        case .oomKillDisable: "Your kernel does not support OomKillDisable. OomKillDisable discarded."
        case .cpu: "Your kernel does not support CPU CFS scheduler. CPU period/quota discarded."
        case .cpuShares: Self.unsupported("CPU shares", "Shares discarded")
        case .cpuset: Self.unsupported("cpuset", "Cpuset discarded")
        case .pids: Self.unsupported("PIDs limit capabilities", "PIDs limit discarded")
        case .ioWeight: Self.unsupported("Block I/O weight", "Weight discarded")
        case .ioThrottle: Self.unsupported("Block I/O limits", "Block I/O limits discarded")
        }
    }

    fileprivate static func unsupported(_ feature: String, _ effect: String) -> String {
        "Your kernel does not support \(feature) or the cgroup is not mounted. \(effect)."
    }
}

extension ContainerdRuntimeService {
    package func warnings(about request: ContainerRequest) async -> [String] {
        ControlGroupSupport.current.warnings(about: request)
    }
}
