import ContainerdRuntime
import Dispatching
import HostSystem
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import VolumeEngines

/// Connects this node's tracked volumes to the swarm. The leader's planner decides about them.
@NodeLoop
final class VolumeFeature: DaemonFeature {
    private static let callTimeout: Duration = .seconds(10)
    /// For the sizes of all volumes of one inventory.
    private nonisolated static let measuringTime: Duration = .seconds(2)
    /// The leader wakes the nodes that it waits for on every so many ticks, in case a call was lost.
    private static let ticksPerReminder: Int = 3

    private let node: NodeParts
    private let transfer: VolumeTransfer
    /// Nil on a node without a real runtime.
    private var local: (keeper: LocalVolumeKeeper, agent: VolumeAgent)?
    private var checks: VolumeGuard?
    private let mountWatch: MountWatch
    private var ticks: Int = 0
    /// The session and the epoch for which the node has begun to report.
    private var reportedSession: [UInt64]?

    init(_ node: NodeParts) {
        self.node = node
        transfer = VolumeTransfer(node)
        mountWatch = MountWatch(node)
    }

    func start(on host: DaemonHost) async {
        let keeper = LocalVolumeKeeper(host.runtime, node.context)
        let room = VolumeRoom(node.context.disk, keeper)
        node.context.disk.reclaimer.add(.oldCopies, in: node.context.configuration.dataDirectory + "/volumes") {
            isEnough in
            for copy in await keeper.occupants(for: nil) where !isEnough() { await copy.remove?() }
        }
        let backups = VolumeBackupRunner(node, host, room, stagingDirectory: keeper.copies.backupDirectory)
        await backups.recover()
        let runner = VolumeJobRunner(keeper: keeper, transfer: transfer, backups: backups, room: room)
        let agent = VolumeAgent(node.context, runner, node.view.managers) { report throws(SwarmError) in
            try await self.send(report)
        }
        local = (keeper, agent)
        checks = VolumeGuard(node: node, copies: keeper.copies, volumes: host.runtime)
        transfer.offer = { request, caller throws(SwarmError) in try await agent.offer(request, to: caller) }
        node.tasks.checkVolumes = { claims, isStarting throws(SwarmError) in
            do throws(SwarmError) {
                if try await keeper.satisfy(claims, isStarting: isStarting) { await agent.reportSoon() }
            } catch {
                await agent.reportSoon()
                throw error
            }
        }
    }

    func run(_ api: NodeAPI) async { await local?.agent.run() }
    func sessionClosed() { local?.agent.sessionClosed() }
    /// The swarm should learn of it before a task asks for the volume.
    func volumeWasRemoved() { local?.agent.reportSoon(evenIfEmpty: false) }

    func didStep() {
        guard node.driver.sessionID != nil, let epoch = node.driver.epoch else { return }
        let generation = UInt64(node.driver.generation)
        guard reportedSession?[0] != generation || reportedSession?[1] != epoch else { return }
        reportedSession = [generation, epoch]
        local?.agent.reportSoon(evenIfEmpty: false)
    }

    // MARK: Requests on this node

    func admit(_ request: ContainerRequest, images: any ImageStore) async throws(SwarmError) -> ContainerRequest {
        if ["", "local"].contains(request.host.volumeDriver ?? "") {
            try await requireNoTwin(for: request.spec.mounts ?? [])
        }
        return request
    }

    func requireNoTwin(for mounts: [Mount]) async throws(SwarmError) {
        try await checks?.requireNoTwin(among: TwinCheck.names(in: mounts))
    }

    nonisolated func willSubmit(_ request: ControlRequest, as principal: Principal) async throws(SwarmError)
        -> Principal
    {
        if case .leaveSwarm(force: false) = request { try await checks?.requireNoDataLeftBehind() }
        return principal
    }

    // MARK: Calls

    func addCalls(to calls: ClusterCallServer) {
        calls.on(VolumeCalls.report) { report, caller throws(SwarmError) in
            try await self.answer(report, of: caller.node.id, in: caller.store)
        }
        calls.on(VolumeCalls.named) { names, caller in VolumeDispatch(caller.store).named(among: names, on: caller.node)
        }
        calls.on(VolumeCalls.homes) { names, caller in
            TwinCheck.homes(of: names, beside: caller.node, in: caller.store)
        }
        calls.on(VolumeCalls.leftBehind) { _, caller in Retirement.obstacles(of: caller.node.id, in: caller.store) }
        calls.on(VolumeCalls.mounts) { names, _ in await self.mounts(among: names) }
        calls.on(VolumeCalls.filledPaths) { paths, _ throws(SwarmError) in
            try await BlockingWork.run { FilledPath.find(among: paths) }
        }
        calls.on(VolumeCalls.wake) { request, _ in
            await self.local?.agent.reportSoon()
            return request
        }
        calls.on(VolumeCalls.inventory) { query, _ throws(SwarmError) in try await self.inventory(query) }
        calls.on(VolumeCalls.discard) { name, _ throws(SwarmError) in
            try await self.local?.keeper.discard(name) ?? false
        }
    }

    /// Of these volumes of the node, those that prune must keep.
    func namedByServices(_ names: [String]) async throws(SwarmError) -> [String] {
        guard !names.isEmpty else { return [] }
        guard node.lifecycle.state != .inactive else {
            // The swarm that the node has left may be waiting for it to rejoin.
            return try await inventory(.init(names: names, measures: false)).volumes.filter { $0.copy != nil }
                .map(\.name)
        }
        do throws(SwarmError) {
            guard node.driver.isManager else {
                return try await ManagerClient(driver: node.driver)
                    .call(VolumeCalls.named, names, timeout: Self.callTimeout)
            }
            let store: ObjectStore = try await node.driver.read()
            guard let own = store.nodes[node.driver.nodeID ?? ""] else { return names }
            return VolumeDispatch(store).named(among: names, on: own)
        } catch {
            throw SwarmError(
                .unavailable,
                "cannot prune named volumes: no manager says which of them services use (\(error.message)). Nothing "
                    + "was removed. Try again, or use `volume rm`")
        }
    }

    private func send(_ report: VolumeReport) async throws(SwarmError) -> VolumeOrders {
        guard let id = node.driver.nodeID else { throw SwarmError(.unavailable, SwarmText.notMember) }
        guard node.driver.isManager else {
            return try await ManagerClient(driver: node.driver).call(
                VolumeCalls.report, report, timeout: Self.callTimeout)
        }
        return try await answer(report, of: id, in: node.driver.read())
    }

    private nonisolated func answer(_ report: VolumeReport, of id: ObjectID, in known: ObjectStore)
        async throws(SwarmError) -> VolumeOrders
    {
        var store: ObjectStore = known
        if VolumeReportIntake(report, from: id, at: node.context.clock.timestamp()).changes(store) {
            try await node.view.write(LeaderCommand.volume(.report(node: id, report)).request())
            store = try await node.driver.read()
        }
        return VolumeDispatch(store).orders(for: id, after: report)
    }

    private func inventory(_ query: VolumeCalls.InventoryQuery) async throws(SwarmError) -> VolumeInventory {
        guard let (keeper, agent) = local else { return VolumeInventory() }
        return try await BlockingWork.run { [copies = keeper.copies] in
            var inventory = VolumeInventory()
            inventory.volumes = copies.inventory(of: query.names)
            inventory.oldCopies = copies.oldCopies().filter { query.names?.contains($0.name) ?? true }
            inventory.external = query.names?.filter { TrackedVolume.isValidName($0) && copies.isExternal($0) }
            inventory.progress = agent.progress
            inventory.missingPrograms = ["rsync", "restic"].filter { Program.find($0) == nil }
            let deadline: ContinuousClock.Instant = .now + Self.measuringTime
            func size(of path: String) -> Int64? {
                query.measures && deadline > .now ? TreeSize.of(path, timeout: deadline - .now)?.bytes : nil
            }
            for (index, volume) in inventory.volumes.enumerated() {
                inventory.volumes[index].bytes = size(of: copies.dataPath(of: volume.name))
            }
            for (index, copy) in inventory.oldCopies.enumerated() {
                inventory.oldCopies[index].bytes = size(of: copy.path)
            }
            return inventory
        }
    }

    private func mounts(among names: [String]) async -> [String: Bool] {
        var found: [String: Bool] = [:]
        for name in names where !Task.isCancelled {
            guard let info = try? await checks?.volumes.volume(name), info.driver != "local" || !info.options.isEmpty
            else { continue }
            found[name] = info.driver != "local" || Mount.networkFileSystems.contains(info.options["type"] ?? "")
        }
        return found
    }

    // MARK: The leader

    func didCommit(_ commit: Commit) {
        guard node.driver.isLeader else { return }
        wake(VolumeDispatch(node.driver.store).nodes(concernedBy: commit))
    }

    func tick() {
        ticks += 1
        guard node.driver.isLeader, ticks.isMultiple(of: Self.ticksPerReminder) else { return }
        wake(VolumeDispatch(node.driver.store).awaitedNodes)
        mountWatch.beginRound()
    }

    private func wake(_ nodes: Set<ObjectID>) {
        guard !nodes.isEmpty else { return }
        Task { [calls = node.nodeCalls] in
            _ = await calls.callAll(
                VolumeCalls.wake, on: nodes.sorted(), timeout: .seconds(2), totalTimeout: .seconds(5)
            ) {
                _ in VolumeCalls.Wake()
            }
        }
    }
}
