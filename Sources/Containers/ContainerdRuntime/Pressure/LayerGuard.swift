import Execution
import Glibc
package import HostSystem
import Logging
import Ports
import SwarmCore
import SwarmModel

/// Stops a container that fills the disk through its writable layer, before the others' writes fail.
///
/// Quotas would be exact, but the file systems of rented servers are not made with them.
package actor LayerGuard {
    /// How long a container stays frozen while other space is freed.
    private static let longestFreeze: Duration = .seconds(20)

    private let runtime: ContainerdRuntimeService
    private let reclaimer: DiskReclaimer
    /// By container.
    private var layers: [String: WritableLayer] = [:]
    private var cleaned: Set<String> = []
    private var bytes: LayerGrowth = LayerGrowth()
    private var inodes: LayerGrowth = LayerGrowth()
    private var evicting: Set<String> = []

    package init(_ runtime: ContainerdRuntimeService, _ reclaimer: DiskReclaimer) {
        (self.runtime, self.reclaimer) = (runtime, reclaimer)
    }

    /// By container.
    package var names: [String: String] {
        get async { await runtime.table.entries.compactMapValues { $0.record?.name } }
    }

    /// Cheap unless the free space has changed much.
    package func check(_ seen: FreeSpace) async {
        guard bytes.isOutdated(atFree: seen.free.bytes) || inodes.isOutdated(atFree: seen.free.inodes) else { return }
        let sizes: [String: TreeSize?] = await measure()
        let space: FreeSpace = FreeSpace(at: runtime.imageDirectory) ?? seen
        let culprits: [String] =
            bytes.record(free: space.free.bytes, reserve: space.reserve.bytes, layers: sizes.mapValues { $0?.bytes })
            + inodes.record(
                free: space.free.inodes, reserve: space.reserve.inodes, layers: sizes.mapValues { $0?.inodes })
        for id in culprits where evicting.insert(id).inserted {
            Task {
                await evict(id)
                evicting.remove(id)
            }
        }
    }

    /// Of the tasks that have ended, and so cannot start again.
    package func deleteTemporaryFiles(until isEnough: @Sendable () -> Bool) async {
        for id in await findLayers() where !isEnough() {
            let entry: ContainerEntry = await runtime.table[id]
            guard entry.state == .exited, entry.record?.standalone == nil, let layer = layers[id],
                cleaned.insert(id).inserted
            else { continue }
            try? await BlockingWork.run { layer.deleteTemporaryFiles() }
        }
    }

    /// Returns all containers.
    private func findLayers() async -> [String] {
        let records: [String: ContainerRecord] = await runtime.table.entries.compactMapValues(\.record)
        (layers, cleaned) = (layers.filter { records[$0.key] != nil }, cleaned.intersection(records.keys))
        for (id, record) in records where layers[id] == nil {
            guard let upper = try? await runtime.layers(of: id).upper, !upper.isEmpty else { continue }
            layers[id] = WritableLayer(directory: upper, group: await runtime.controlGroup(of: record))
        }
        return records.values.sorted { $0.createdAt < $1.createdAt }.map(\.id)
    }

    /// By container.
    package func measure() async -> [String: TreeSize?] {
        let ids: [String] = await findLayers()
        let sizes = try? await BlockingWork.run { [layers] in ids.map { ($0, layers[$0]?.size) } }
        return Dictionary(uniqueKeysWithValues: sizes ?? [])
    }

    private func evict(_ id: String) async {
        let (entry, disk): (ContainerEntry, String) = (await runtime.table[id], runtime.imageDirectory)
        guard let record = entry.record, !entry.isPaused else { return }
        let freezer: Freezer? = entry.pid.flatMap { ControlGroup(process: $0)?.freezer(of: id) }
        _ = freezer?.freeze()
        let watchdog: Watchdog? = freezer.flatMap { try? Freezer.watchdog(for: [$0], limit: Self.longestFreeze * 2) }
        _ = await Deadline.value(within: Self.longestFreeze) { [reclaimer] in
            await reclaimer.run(in: disk) { $0.has($0.recoveryMark) }
        }
        let hasRoom: Bool = FreeSpace(at: disk).map { !$0.isNearlyFull } != false
        if !hasRoom, let pid = entry.pid {
            await runtime.expectExit(of: id, for: .filledDisk)
            _ = ContainerProcess(pid: pid, containerID: id).signal(SIGKILL)
            runtime.logger.warning(
                "killed a container that was filling the disk; give it a volume, or make it write less",
                metadata: ["container.name": "\(record.name)"])
        }
        freezer?.thaw()
        try? await BlockingWork.run { watchdog?.dismiss() }
        // A standalone container can start again, so its files are its user's to delete.
        if !hasRoom, record.standalone == nil { await clean(record) }
    }

    private func clean(_ record: ContainerRecord) async {
        let code: Int?? = await Deadline.value(within: .seconds(30)) { [runtime] in
            try? await runtime.wait(record.id, for: .notRunning)
        }
        // What a job has finished may be its result.
        guard case let code?? = code, code != 0, let layer = layers[record.id] else { return }
        try? await BlockingWork.run { layer.deleteRecentFiles() }
        runtime.logger.warning(
            "deleted the newest files of a failed task that had filled the disk",
            metadata: ["container.name": "\(record.name)"])
    }
}
