import ContainerdRuntime
import Execution
import HostSystem
import Logging
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// Makes all changes to this node's tracked volumes, one at a time and off the node's loop.
actor LocalVolumeKeeper {
    nonisolated let copies: VolumeCopies
    private let runtime: ContainerdRuntimeService
    private let context: NodeContext
    private let thread = BlockingThread()
    /// Names that tasks have claimed, and that turned out not to be plain local volumes.
    /// The value says whether a plugin or a file server has the data.
    private var external: [String: Bool] = [:]
    /// The manager's last answer.
    private var orders = VolumeOrders()
    private var clock = SteadyClock()
    private var isEmptyingTrash: Bool = false
    /// At first, an earlier daemon may have left some.
    private var hasTrash: Bool = true

    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    init(_ runtime: ContainerdRuntimeService, _ context: NodeContext) {
        (copies, self.runtime, self.context) = (runtime.volumeCopies, runtime, context)
    }

    /// Throws unless the node has the claimed copies. Returns whether the swarm should hear of a change.
    func satisfy(_ claims: [VolumeClaim], isStarting: Bool) async throws(SwarmError) -> Bool {
        var isNews: Bool = false
        for claim in claims {
            if claim.origin == .existing, let named = claim.namedVolume {
                try await runtime.renameVolume(named, to: claim.name)
            }
            if await isExternal(claim.name) {
                // A volume whose data was here must not be swapped for a mount unnoticed.
                guard
                    claim.origin == .existing || claim.origin == .failover
                        || copies.state(of: claim.name).removed != nil
                else { throw Self.externalError(claim.name) }
                let info: VolumeInfo? = try? await runtime.volume(claim.name)
                let isShared: Bool =
                    info?.driver ?? "local" != "local" || Mount.networkFileSystems.contains(info?.options["type"] ?? "")
                isNews = external.updateValue(isShared, forKey: claim.name) == nil || isNews
                continue
            }
            external[claim.name] = nil
            let before: VolumeMarker? = copies.state(of: claim.name).marker
            try copies.satisfy(claim, isStarting: isStarting, at: context.clock.timestamp())
            if isStarting, before != VolumeMarker(copy: claim.copy, hasStarted: true) { isNews = true }
        }
        return isNews
    }

    func report() throws(SwarmError) -> VolumeReport {
        let now: Timestamp = readClock()
        var report: VolumeReport = try copies.report(at: now, clock: clock)
        report.external = external.keys.sorted()
        if external.values.contains(true) { report.shared = external.filter(\.value).keys.sorted() }
        return report
    }

    /// Does all of the orders but the jobs. `busy` are the operations that still write to their staging directories.
    ///
    /// Returns whether the next report differs.
    func follow(_ orders: VolumeOrders, after report: VolumeReport, busy: Set<ObjectID>) async -> Bool {
        let now: Timestamp = readClock()
        self.orders = orders
        for claim in orders.unconfirmed {
            do throws(SwarmError) { try copies.bringBack(for: claim) } catch { warn(claim.name, error) }
            let isRenamed: Bool = claim.namedVolume.map { copies.canRename($0, to: claim.name) } == true
            let isAdoptable: Bool = claim.origin == .existing && (copies.state(of: claim.name).exists || isRenamed)
            let isExternal: Bool = await isExternal(claim.name)
            guard claim.origin == .staged || isAdoptable || isExternal else { continue }
            do throws(SwarmError) { _ = try await satisfy([claim], isStarting: true) } catch { warn(claim.name, error) }
        }
        for outdated in orders.outdated where await users(of: outdated.name, writingOnly: false).isEmpty {
            guard copies.state(of: outdated.name).marker?.copy == outdated.copy else { continue }
            attempt(outdated.name) { () throws(SwarmError) in
                try copies.setAside(outdated.name, wasMoved: outdated.wasMoved, at: now)
            }
        }
        for copy in orders.deletable.isEmpty ? [] : copies.oldCopies() where orders.deletable.contains(copy.name) {
            guard VolumeCopies.hasExpired(copy, at: now, clock), !orders.jobs.contains(where: { $0.reads(copy) })
            else { continue }
            attempt(copy.name) { () throws(SwarmError) in try copies.discardOldCopy(copy) }
        }
        for name in orders.forgotten where copies.state(of: name).removed ?? "" == report.removed[name] {
            copies.forgetRemoval(of: name)
        }
        // The orders are newer than these directories, so an operation that they do not name has ended.
        let needed: Set<ObjectID> = busy.union(orders.jobs.map(\.operation.id) + orders.unconfirmed.map(\.copy.id))
        for operation in report.staged where !needed.contains(operation) {
            attempt(operation) { () throws(SwarmError) in try copies.discardStaging(by: operation) }
        }
        emptyTrash()
        guard !orders.unconfirmed.isEmpty || !orders.outdated.isEmpty, var next = try? self.report() else {
            return false
        }
        next.steps = report.steps
        return next != report
    }

    /// Yields when ``leftVolumes()`` has grown.
    nonisolated var leftVolumeNews: AsyncStream<Void> { runtime.leftVolumeNews.stream }

    func leftVolumes() -> [String: LeftVolumes.Kind] { copies.left.all }

    /// Makes old copies of the volumes that tasks had left before the last orders, which have not claimed them.
    func settle(_ left: [String: LeftVolumes.Kind]) async {
        for (name, kind) in left where !orders.unconfirmed.contains(where: { $0.name == name }) {
            let isUsed: Bool = await !runtime.volumeUsers(name).isEmpty
            guard !isUsed || copies.state(of: name).marker != nil else { continue }
            attempt(name) { () throws(SwarmError) in try copies.settle(left: name, as: kind, at: readClock()) }
        }
        emptyTrash()
    }

    /// Returns false if the node has no such copy.
    func discard(_ name: VolumeCalls.OldCopyName) throws(SwarmError) -> Bool {
        guard let copy = copies.oldCopies().first(where: { $0.id == name.id && $0.name == name.volume }) else {
            return false
        }
        try copies.discardOldCopy(copy)
        hasTrash = true
        emptyTrash()
        return true
    }

    /// The old copies, oldest first. Those of a move give way while the data that it has carried on is well.
    ///
    /// Those who see a stack's operation may not see the names of other stacks' volumes.
    func occupants(for stack: String?) async -> [DiskBudget.Occupant] {
        try? await BlockingWork.run { [copies] in copies.emptyTrash() }
        return copies.oldCopies().sorted { $0.setAsideAt < $1.setAsideAt }.map { copy in
            let volume: String = stack == nil || stack == copy.stack ? copy.name : "VOLUME"
            let remove: @Sendable () async -> Void = { await self.giveUp(copy) }
            return DiskBudget.Occupant(
                "an old copy (`swarmctl volume discard --copy \(copy.id) \(volume)`)", at: copy.path,
                remove: isExpendable(copy) ? remove : nil)
        }
    }

    private func readClock() -> Timestamp {
        let now: Timestamp = context.clock.timestamp()
        clock.read(now, at: context.clock.now())
        return now
    }

    private func isExpendable(_ copy: VolumeInventory.OldCopy) -> Bool {
        copy.expiresAt != nil && orders.expendable?.contains(copy.name) == true
            && !orders.jobs.contains { $0.reads(copy) }
    }

    private func giveUp(_ copy: VolumeInventory.OldCopy) async {
        guard isExpendable(copy) else { return }
        context.logger.notice("deleting a moved volume's old copy to make room", metadata: ["volume": "\(copy.name)"])
        attempt(copy.name) { () throws(SwarmError) in try copies.discardOldCopy(copy) }
        try? await BlockingWork.run { [copies] in copies.emptyTrash() }
    }

    /// The directory of a volume that an operation reads, if it is the copy that the operation expects.
    func source(_ item: VolumeOperation.Item) throws(SwarmError) -> String {
        let state: LocalCopy = copies.state(of: item.name)
        guard state.exists, state.marker?.copy == item.copy, !copies.isExternal(item.name) else {
            throw SwarmError(
                .failedPrecondition,
                "\(context.facts.hostname) does not have the current copy of volume \(item.name). See "
                    + "`swarmctl volume status \(item.name)`")
        }
        return copies.dataPath(of: item.name)
    }

    /// Throws if a running container could write to the volume. With `exceptTasks`, the planner stops those later.
    func requireNoWriter(of name: String, exceptTasks: Bool = false) async throws(SwarmError) {
        let writers: [ContainerInfo] = await users(of: name, writingOnly: true)
        guard let writer = writers.first(where: { !exceptTasks || $0.request?.standalone != nil }) else { return }
        throw SwarmError(
            .conflict, "container \(writer.name) writes to volume \(name) on \(context.facts.hostname). Stop it first")
    }

    /// Throws if new data could not take the place of what the node has under the name.
    func requireReplaceable(_ name: String, exceptTasks: Bool) async throws(SwarmError) {
        guard await !isExternal(name) else { throw Self.externalError(name) }
        try await requireNoWriter(of: name, exceptTasks: exceptTasks)
    }

    /// The containers that run on the volume; unless `writingOnly`, also those that may start on it.
    private func users(of name: String, writingOnly: Bool) async -> [ContainerInfo] {
        var found: [ContainerInfo] = []
        for id in await runtime.volumeUsers(name) {
            guard let info = try? await runtime.inspect(id) else { continue }
            let writes: Bool = info.mounts.contains { $0.name == name && $0.isWritable }
            let runs: Bool = info.state == .running || info.state == .paused
            if writingOnly ? writes && runs : info.state != .exited || info.request?.standalone != nil {
                found.append(info)
            }
        }
        return found
    }

    private func isExternal(_ name: String) async -> Bool {
        if copies.isExternal(name) { return true }
        let state: LocalCopy = copies.state(of: name)
        guard !state.exists, state.staged.isEmpty else { return false }
        return (try? await runtime.volume(name))?.driver ?? "local" != "local"
    }

    private static func externalError(_ name: String) -> SwarmError {
        SwarmError(
            .failedPrecondition,
            "volume \(name) is a mount, a link or a plugin's volume on this node, without the swarm's copy. Mount the "
                + "disk with its data, or remove the volume here")
    }

    private func attempt(_ subject: String, _ change: () throws(SwarmError) -> Void) {
        hasTrash = true
        do throws(SwarmError) { try change() } catch { warn(subject, error) }
    }

    private func warn(_ volume: String, _ error: SwarmError) {
        context.logger.warning(
            "failed to update a volume; retrying", metadata: ["volume": "\(volume)", "error": "\(error)"])
    }

    /// Deleting a large tree must not hold up a task's start.
    private func emptyTrash() {
        guard hasTrash, !isEmptyingTrash else { return }
        (hasTrash, isEmptyingTrash) = (false, true)
        Task { [copies] in
            try? await BlockingWork.run { copies.emptyTrash() }
            isEmptyingTrash = false
            emptyTrash()
        }
    }
}

extension VolumeJob {
    fileprivate func reads(_ copy: VolumeInventory.OldCopy) -> Bool { operation.restore?.oldCopy == copy.id }
}
