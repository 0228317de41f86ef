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
    private static let maximumProcesses: Int = 10_000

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

    /// Sets the OOM scores of the containers that have none from their user. Returns how many processes it has read.
    @discardableResult package func rank(_ memory: NodeMemory.Reading) async -> Int {
        let (all, daemons): ([Container], [pid_t]) = (await runtime.running, await daemons)
        let ranking = OOMRanking(
            totalBytes: memory.total + memory.totalSwap,
            daemons: daemons.map { (ProcessMemory($0).bytesWithFiles, OOMScore.of($0) ?? 0) })
        await runtime.setInitialOOMScore(ranking.initialRaise)
        let count: Int? = try? await BlockingWork.run {
            let members: [[pid_t]] = all.map(\.group.allProcesses)
            let isShort: Bool = all.count > 1 && memory.available < memory.total / 3 * 2
            let host: [pid_t] =
                isShort ? Self.hostProcesses(in: memory.limitedGroup, without: daemons + members.joined()) : []
            let ranked: [(container: Container, processes: [pid_t])] = zip(all, members)
                .filter { $0.0.record.spec.oomScoreAdj ?? 0 == 0 }.map { ($0, Array($1.prefix(Self.maximumProcesses))) }
            let sizes: [OOMRanking.Container] = ranked.map {
                OOMRanking.Container(
                    used: $0.container.group.memoryUsed ?? 0,
                    reserved: $0.container.record.reservations?.memoryBytes ?? 0,
                    largestProcess: Self.largest(of: $0.processes))
            }
            let raises: [Int] = ranking.raises(of: sizes, largestHostProcess: isShort ? Self.largest(of: host) : nil)
            for (entry, raise) in zip(ranked, raises) { scores(of: entry.container).raise(entry.processes, by: raise) }
            return ranked.reduce(host.count) { $0 + $1.processes.count }
        }
        return count ?? 0
    }

    private func scores(of container: Container) -> ContainerScores {
        let record: ContainerRecord = container.record
        return ContainerScores(
            file: runtime.recordFiles.privateDirectory(of: record.id) + "/scores.json",
            initial: Int(record.process?.oomScoreAdj ?? 0))
    }

    /// The keeper is smaller than the daemon, and has its score.
    private var daemons: [pid_t] {
        get async { [getpid()] + (await runtime.supervisor?.processID.map { [$0] } ?? []) }
    }

    private static func hostProcesses(in group: ResourceGroup?, without ours: [pid_t]) -> [pid_t] {
        Array(Set(group?.allProcesses ?? ProcessTable.all()).subtracting(ours))
    }

    private static func largest(of processes: [pid_t]) -> Int64 { processes.map { ProcessMemory($0).bytes }.max() ?? 0 }

    /// Kills the processes that the kernel would kill next, as long as they are of one container or build step.
    ///
    /// Without swap the kernel first drops all programs' code, and the node may stand still for minutes. A container
    /// that is smaller than a process of the host is not the cause, whatever its score, and is left to the kernel.
    package func killNextVictims(freeing bytes: Int64) async {
        let ranked = ProcessTable.all().map { (id: $0, score: Int(SystemFile.text("/proc/\($0)/oom_score")) ?? 0) }
            .sorted { $0.score > $1.score }.map(\.id)
        guard let path = ranked.first.map(Self.group) else { return }
        let all: [Container] = await runtime.running
        let owner: Container? = all.first { path.hasPrefix($0.group.path + "/") }
        guard owner != nil || path.hasPrefix(runtime.configuration.cgroupParent + "/build-") else { return }
        if let owner {
            let ours: [pid_t] = await daemons + all.flatMap(\.group.allProcesses)
            let host: Int64 = Self.largest(of: Self.hostProcesses(in: nil, without: ours))
            guard host < owner.group.memoryUsed ?? 0 else { return }
            await runtime.expectExit(of: owner.record.id, for: .nodeOutOfMemory)
        }
        var freed: Int64 = 0
        for victim in ranked.prefix(Self.maximumProcesses) {
            guard freed < bytes, Self.group(of: victim) == path else { break }
            freed += ProcessMemory(victim).bytes
            kill(victim, SIGKILL)
        }
        runtime.logger.warning(
            "killed processes, because the node stood still for lack of memory",
            metadata: ["container.name": "\(owner?.record.name ?? "a build")", "freed": "\(FreeSpace.text(freed))"])
    }

    private static func group(of process: Int32) -> String {
        let paths: [String: String] = ControlGroup(process: Int(process))?.paths ?? [:]
        return (paths["memory"] ?? paths[""] ?? "") + "/"
    }
}

extension ContainerdRuntimeService {
    fileprivate var running: [ContainerMemory.Container] {
        table.entries.values.filter { $0.pid != nil }.compactMap(\.record).map {
            ContainerMemory.Container(record: $0, group: controlGroup(of: $0))
        }
    }

    fileprivate func setInitialOOMScore(_ score: Int) { initialOOMScore = score }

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
