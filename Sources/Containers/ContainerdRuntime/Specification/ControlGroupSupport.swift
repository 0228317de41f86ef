import FoundationEssentials
package import Ports
import SwarmCore
import SwarmModel

/// What the kernel of this node cannot do for a container is left out, and its client is told so, as by Docker.
extension ControlGroupSupport {
    private static let hasSwappiness = has("/memory", ["memory.swappiness"])
    private static let sparesProcesses = has("/memory", ["memory.oom_control"])
    private static let weighsBlocks =
        has("/blkio", ["blkio.weight", "blkio.bfq.weight"]) || has("", ["io.weight", "io.bfq.weight"])
    private static let throttlesDisks = has("/blkio", ["blkio.throttle.read_bps_device"]) || has("", ["io.max"])

    /// Whether some control group has one of the files: the root group lacks some that those below it have.
    private static func has(_ hierarchy: String, _ names: [String]) -> Bool {
        let base = "/sys/fs/cgroup" + hierarchy
        let groups = (try? FileManager.default.contentsOfDirectory(atPath: base)) ?? []
        return ([""] + groups).contains { group in
            names.contains { FileManager.default.fileExists(atPath: "\(base)/\(group)/\($0)") }
        }
    }

    static func supported(_ request: ContainerRequest) -> ContainerRequest {
        var request = request
        if !hasSwappiness { request.standalone?.host?.swappiness = nil }
        if !sparesProcesses { request.standalone?.host?.isKeptWithoutMemory = nil }
        if !weighsBlocks { request.standalone?.host?.blockWeight = nil }
        if let limits = request.standalone?.host?.diskLimits {
            request.standalone?.host?.diskLimits = throttlesDisks ? limits.compactMap(\.resolved) : nil
        }
        return request
    }

    static func supported(_ change: LimitChange) -> (LimitChange, warnings: [String]) {
        guard change.blockWeight != nil, !weighsBlocks else { return (change, []) }
        var rest = change
        rest.blockWeight = nil
        return (rest, [weightDiscarded])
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

    private static let weightDiscarded =
        "Your kernel does not support Block I/O weight or the cgroup is not mounted. Weight discarded."

    /// In Docker's words.
    static func warnings(about request: ContainerRequest) -> [String] {
        guard let host = request.standalone?.host else { return [] }
        var warnings: [String] = []
        if host.blockWeight != nil, !weighsBlocks { warnings.append(weightDiscarded) }
        if host.swappiness != nil, !hasSwappiness {
            warnings.append(
                "Your kernel does not support memory swappiness capabilities or the cgroup is not mounted. Memory "
                    + "swappiness discarded.")
        }
        if host.isKeptWithoutMemory != nil, !sparesProcesses {
            warnings.append("Your kernel does not support OomKillDisable. OomKillDisable discarded.")
        } else if host.isKeptWithoutMemory != nil, request.limits?.memoryBytes == nil {
            warnings.append(
                "OOM killer is disabled for the container, but no memory limit is set, this can result in the system "
                    + "running out of resources.")
        }
        if host.diskLimits != nil, !throttlesDisks {
            warnings.append("The limits on disks have no effect: this kernel cannot throttle block I/O.")
        } else if let limit = host.diskLimits?.first(where: { $0.resolved == nil }) {
            warnings.append("The limit on \(JSONString.quoted(limit.path)) has no effect: it is not a whole disk.")
        }
        if host.swapBytes > 0, !countsSwap {
            warnings.append("MemorySwap has no effect: this kernel does not count swap. Only memory is limited.")
        }
        let profile = request.spec.privileges?.appArmor?.profile ?? ""
        if !["", "unconfined"].contains(profile), !AppArmorLoader.isAvailable {
            warnings.append("The AppArmor profile has no effect: this node lacks AppArmor or apparmor_parser.")
        }
        return warnings
    }
}

extension ContainerdRuntimeService {
    package func warnings(about request: ContainerRequest) async -> [String] {
        ControlGroupSupport.warnings(about: request)
    }
}
