import BuildPlanning
import ContainerdRuntime
import HostSystem
import SwarmCore
import SwarmModel

/// What one `RUN` step may take of its node.
struct RunLimits: Sendable {
    /// A quarter of a task's share of busy processors.
    private static let cpuShares: Int = 256

    private let group: ResourceGroup
    private let memory: Int64?
    private let isChosenByUser: Bool

    init(_ job: BuildJob) {
        let chosen = job.options.memoryBytes
        (group, isChosenByUser) = (ResourceGroup(job.controlGroup), chosen != nil)
        memory = group.has("memory") ? chosen ?? NodeMemory(cgroupParent: job.controlGroup).read()?.spare : nil
    }

    /// The line for a user whose limit the kernel cannot enforce.
    var warning: String? {
        isChosenByUser && memory == nil ? "[Warning] \(LimitKind.memory.discardWarning)\n" : nil
    }

    /// For `buildah from`.
    var flags: [String] {
        (memory.map { ["--memory=\($0)"] } ?? []) + (group.has("cpu") ? ["--cpu-shares=\(Self.cpuShares)"] : [])
    }

    /// Runs for each `$word` of a call of runc. buildah has no flag for processes, and runc removes the counters.
    var script: String {
        """
        case $word in
          start) \(ProcessLimits.standard.map(group.commandLimitingProcesses) ?? ":") ;;
          delete) \(group.commandSavingKills(to: #""${0%/*}/cgroup""#)) ;;
        esac 2>/dev/null
        """
    }

    /// Throws if the step has lost a process, which its shell may have overlooked. As in Docker, a step may succeed
    /// all the same under its user's own limit. `folder` has the script.
    func check(in folder: String, failure: String?) throws(SwarmError) {
        let saved = ResourceGroup("/", mount: folder + "/cgroup")
        guard saved.memoryKills ?? 0 > 0, failure != nil || !isChosenByUser else { return }
        var text: String = "the node ran out of memory, and builds are stopped before tasks"
        if let memory, saved.hasReachedMemoryLimit {
            text =
                "it ran out of memory at its limit of \(FreeSpace.text(memory))"
                + (isChosenByUser ? "" : ", which is what the node can spare")
        }
        throw SwarmError(
            .resourceExhausted,
            (failure.map { $0 + ": " } ?? "") + text
                + ". Run fewer jobs at once, add swap or memory, or set another limit with `build --memory`")
    }
}
