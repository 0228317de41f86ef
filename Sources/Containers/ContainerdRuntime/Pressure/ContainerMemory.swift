import Execution
import Glibc
package import HostSystem
import Logging
import SwarmCore
import SwarmModel

/// Measures the running containers' memory, and decides which of them a shortage hits.
package struct ContainerMemory: Sendable {
    fileprivate struct Container: Sendable {
        let record: ContainerRecord
        let group: ResourceGroup
    }

    /// A container with more has small ones, and is ranked by these.
    private static let maximumProcesses: Int = 2000

    private let runtime: ContainerdRuntimeService

    package init(_ runtime: ContainerdRuntimeService) { self.runtime = runtime }

    /// The largest first.
    package func usage() async -> [(name: String, bytes: Int64)] {
        await runtime.running.map { ($0.record.name, $0.group.memoryUsed ?? 0) }.sorted { $0.1 > $1.1 }
    }

    /// The names of those that were refused a process by the node's default limit.
    package func atProcessLimit() async -> [String] {
        await runtime.running.filter { $0.record.limits?.pids ?? 0 == 0 && $0.group.hasReachedProcessLimit }
            .map(\.record.name).sorted()
    }

    /// Sets the OOM scores of the containers that have none from their user.
    package func rank(_ memory: NodeMemory.Reading) async {
        let all: [Container] = await runtime.running.filter { $0.record.spec.oomScoreAdj ?? 0 == 0 }
        let sizes: [OOMRanking.Container]? = try? await BlockingWork.run {
            all.map {
                let largest = $0.group.processes.prefix(Self.maximumProcesses).map(Self.residentBytes).max()
                return OOMRanking.Container(
                    used: $0.group.memoryUsed ?? 0, reserved: $0.record.reservations?.memoryBytes ?? 0,
                    largestProcess: largest ?? 0)
            }
        }
        let scores: [Int64] = await runtime.scores(of: sizes ?? [], totalBytes: memory.total)
        try? await BlockingWork.run {
            for (container, score) in zip(all, scores) {
                for process in container.group.processes.prefix(Self.maximumProcesses) {
                    SystemFile.write(String(score), to: "/proc/\(process)/oom_score_adj")
                }
            }
        }
    }

    /// Kills the processes that the kernel would kill next, as long as they are of one container or build step.
    ///
    /// Without swap the kernel first drops all programs' code, and the node may stand still for minutes.
    package func killNextVictims(freeing bytes: Int64) async {
        let ranked = ProcessTable.all().map { (id: $0, score: Int(SystemFile.text("/proc/\($0)/oom_score")) ?? 0) }
            .sorted { $0.score > $1.score }.map(\.id)
        guard let path = ranked.first.map(Self.group) else { return }
        let owner: ContainerRecord? = await runtime.running.first { path.hasPrefix($0.group.path + "/") }?.record
        guard owner != nil || path.hasPrefix(runtime.configuration.cgroupParent + "/build-") else { return }
        if let owner { await runtime.expectExit(of: owner.id, for: .nodeOutOfMemory) }
        var freed: Int64 = 0
        for victim in ranked.prefix(Self.maximumProcesses) {
            guard freed < bytes, Self.group(of: victim) == path else { break }
            freed += Self.residentBytes(of: victim)
            kill(victim, SIGKILL)
        }
        runtime.logger.warning(
            "killed processes, because the node stood still for lack of memory",
            metadata: ["container.name": "\(owner?.name ?? "a build")", "freed": "\(FreeSpace.text(freed))"])
    }

    private static func group(of process: Int32) -> String {
        let paths: [String: String] = ControlGroup(process: Int(process))?.paths ?? [:]
        return (paths["memory"] ?? paths[""] ?? "") + "/"
    }

    private static func residentBytes(of process: Int32) -> Int64 {
        (SystemFile.number(after: " ", in: SystemFile.text("/proc/\(process)/statm")) ?? 0) * Int64(getpagesize())
    }
}

extension ContainerdRuntimeService {
    fileprivate var running: [ContainerMemory.Container] {
        table.entries.values.filter { $0.pid != nil }.compactMap(\.record).map {
            ContainerMemory.Container(record: $0, group: controlGroup(of: $0))
        }
    }

    fileprivate func scores(of containers: [OOMRanking.Container], totalBytes: Int64) -> [Int64] {
        ranking.scores(of: containers, totalBytes: totalBytes)
    }

    /// A container may outlive the loss of one process, so the cause holds only for a while.
    func expectExit(of id: String, for cause: StatusReason) {
        guard table[id].pid != nil else { return }
        table[id].exitCause = cause
        Task {
            try? await Task.sleep(for: .seconds(30))
            table[id].exitCause = nil
        }
    }
}
