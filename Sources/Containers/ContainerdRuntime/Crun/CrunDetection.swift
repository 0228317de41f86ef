import FoundationEssentials
import HostSystem
package import Logging
package import SwarmCore
package import SwarmModel

/// Finds out whether a node can run its containers with crun.
package enum CrunDetection {
    enum CgroupLayout: Sendable {
        case v1, hybrid, v2

        static var current: CgroupLayout {
            if ContainerdRuntimeService.usesCgroupV2 { return .v2 }
            return FileManager.default.fileExists(atPath: "/sys/fs/cgroup/unified/cgroup.controllers") ? .hybrid : .v1
        }
    }

    private static let oldestVersion: [Int] = [1, 8]
    /// crun has deprecated cgroup v1, so later versions than the tested one may lack it.
    private static let newestVersionForV1: [Int] = [1, 27]

    /// Adds crun to the runtimes if it is usable. Throws if it is their default, and they lack it.
    package static func complete(_ runtimes: inout NodeRuntimes, logger: Logger) throws(SwarmError) {
        let named: String? = runtimes.added.first { $0.name == NodeRuntimes.crun }?.target
        let path: String? = named?.hasPrefix("/") == true ? named : Program.find(named ?? NodeRuntimes.crun)
        var problem: String = "it is not installed"
        if let path {
            guard let obstacle = obstacle(version: version(of: path), cgroups: .current) else {
                runtimes.useCrun(at: path)
                return logger.info("found crun", metadata: ["path": "\(path)", "default": "\(runtimes.defaultName)"])
            }
            problem = obstacle
            logger.info("crun is not chosen automatically", metadata: ["path": "\(path)", "reason": "\(obstacle)"])
        }
        guard named == nil, runtimes.chosenName == NodeRuntimes.crun else { return }
        throw SwarmError(
            .failedPrecondition, "--default-runtime crun: cannot use crun: \(problem). Remove the setting to use runc")
    }

    /// `text` is the output of `crun --version`. Returns nil if that crun is usable.
    static func obstacle(version text: String, cgroups: CgroupLayout) -> String? {
        let words: [Substring] = text.split(whereSeparator: \.isWhitespace)
        guard words.count > 2, words.starts(with: ["crun", "version"]) else { return "`crun --version` fails" }
        let version: [Int] = words[2].split { !$0.isNumber }.prefix(2).compactMap { Int($0) }
        if version.lexicographicallyPrecedes(oldestVersion) { return "it is older than version 1.8" }
        if cgroups == .hybrid { return "this host mounts cgroup v1 and v2 side by side" }
        if cgroups == .v1, newestVersionForV1.lexicographicallyPrecedes(version) {
            return "versions after 1.27 are used only with cgroup v2"
        }
        // These confine a container. cgroup v2 restricts devices with eBPF.
        let needed: [String] = ["SECCOMP", "CAP", "APPARMOR"] + (cgroups == .v2 ? ["EBPF"] : [])
        return needed.first { !words.contains("+\($0)"[...]) }.map { "it was built without \($0)" }
    }

    private static func version(of path: String) -> String {
        let program: Program = Program(path, ["--version"], environment: ["PATH=" + Program.systemPath])
        return (try? program.start().wait(timeout: .seconds(5), output: .keepFirst(4096)))?.text ?? ""
    }
}
