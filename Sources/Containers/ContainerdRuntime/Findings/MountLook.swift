import Execution
import Glibc
import Ports
import SwarmCore
import SwarmModel

/// One look at one mount of a task's container: whether the task has written there, and whether a database lies there.
struct MountLook: Sendable {
    enum Stage: Sendable { case created, running, ended }

    /// A search visits so many entries: as a routine, while an exit waits, and when it closes a gap in the watch.
    private static let routineLimit: Int = 200
    private static let exitLimit: Int = 20_000
    private static let thoroughLimit: Int = 200_000
    private static let processesMax: Int = 256

    let record: ContainerRecord
    let history: MountHistory
    let stage: Stage
    /// The container's first process, if this node sees its mounts.
    let pid: Int?
    let watch: WriteWatch
    var finding: MountFinding
    /// From then on, the task may have written unnoticed. It is nil while the mount is watched.
    var gap: Timestamp?

    /// Brings `finding` and `gap` up to date. It may block, for ever if the mount's server is dead.
    mutating func run() {
        guard let mount = record.mounts?.first(where: { ContainerPath.normalized($0.destination) == finding.path })
        else { return }
        let directory: String = mount.part ?? mount.source
        if finding.awaitsWrite { finding.isWritten = findWrite(in: directory) }
        if finding.files == nil || finding.server == nil { findDatabase(in: directory) }
    }

    private mutating func findWrite(in directory: String) -> Bool {
        if stage == .ended { watch.read() }
        if watch.writtenPaths(of: record.id).contains(finding.path) { return true }
        let limit: Int = stage == .ended ? Self.exitLimit : Self.routineLimit
        var search = ChangeSearch(
            since: history.since, limit: limit, countsStatusChanges: false, countsDirectories: true, covered: covered)
        // Nobody else writes to an unnamed volume, and the watch misses directories and deletions.
        if finding.place == .unnamed, stage != .created, search.run(in: directory) == .changed { return true }
        guard let start = gap else { return false }
        if beginWatch() { gap = nil }
        guard stage != .created else { return false }
        search.since = start
        search.countsStatusChanges = true
        search.countsDirectories = false
        if gap == nil { search.limit = Self.thoroughLimit }
        // If a task has never been watched, and there will be no further search, it may have written.
        let isInDoubt: Bool = start == history.since && (gap == nil || stage == .ended)
        return parts.contains { part in
            search.covered = covered.filter { $0.hasPrefix(part + "/") }.map { String($0.dropFirst(part.count)) }
            let outcome: ChangeSearch.Outcome = search.run(in: directory + part)
            return outcome == .changed || outcome == .unfinished && isInDoubt
        }
    }

    private func beginWatch() -> Bool {
        guard let pid, stage != .ended else { return false }
        let mark = WriteWatch.Mark(container: record.id, path: finding.path, since: history.since)
        return parts.map { watch.add(mark, at: finding.path + $0, in: "/proc/\(pid)/root") }.first == true
    }

    /// The mount itself, and the disks below it that the container sees.
    private var parts: [String] {
        let hidden: [String] = covered
        return [""]
            + (history.innerDisks[finding.path] ?? []).filter { disk in
                !hidden.contains { ContainerPath.isPath(disk, in: $0) }
            }
    }

    /// The container's other mounts below this one, as `/a/b` from here.
    private var covered: [String] {
        let files: [ReferencedFile?] = (record.spec.secrets ?? []).map(\.file) + (record.spec.configs ?? []).map(\.file)
        let paths: [String] = (record.mounts ?? []).map(\.destination) + files.compactMap { $0?.name }
        return paths.map(ContainerPath.normalized).filter { $0.hasPrefix(finding.path + "/") }
            .map { String($0.dropFirst(finding.path.count)) }
    }

    private mutating func findDatabase(in directory: String) {
        guard let root = try? OpenDirectory(path: directory) else { return }
        if finding.files == nil { finding.files = DatabaseSigns.files(listing: root.listing) }
        // After a reboot, the record no longer says what the task ran.
        guard finding.server == nil, !record.arguments.isEmpty else { return }
        let isEmpty: Bool = (try? root.names(limit: 2))?.allSatisfy { $0 == FileName("lost+found") } == true
        finding.server = DatabaseSigns.server(
            at: finding.path, files: finding.files, isEmpty: isEmpty, container: record.spec,
            arguments: record.arguments, environment: record.environment, imageVolumes: history.imageVolumes,
            processes: processNames)
    }

    private var processNames: [String] {
        guard stage == .running, let group = pid.flatMap({ ControlGroup(process: $0) }) else { return [] }
        let pids: ArraySlice<Int> = group.processes().prefix(Self.processesMax)
        return Set(pids.compactMap { TextFile.read("/proc/\($0)/comm") }.map { String($0.dropLast()) }).sorted()
    }
}
